/** DescribeClientQuotas: the quotas that match a filter. */
import { DescribeClientQuotas } from '../../protocol/describe-client-quotas.ts'
import { describeQuotas, refusalOfFilter } from '../quota-requests.ts'
import { handler } from '../handler.ts'
import { onCluster } from '../rights.ts'

export const describeClientQuotas = handler({
  api: DescribeClientQuotas,
  needs: () => [onCluster('DESCRIBE_CONFIGS')],
  refuse: (errorCode) => ({ errorCode, errorMessage: null, entries: null }),
  async answer(request, { broker }) {
    const refused = refusalOfFilter(request.components)
    if (refused) return { errorCode: refused.code, errorMessage: refused.message, entries: null }
    return { errorCode: 0, errorMessage: '', entries: await describeQuotas(broker.stores.configs, request) }
  },
})
