import { figuresOf } from '@quorate/admin/findings';
import type { Api } from '../../api/api.ts';
import { usePolled } from '../../api/use-polled.ts';
import { quotaUsageContext } from '../../components/notice.tsx';
import { typedKey } from '../data/store/key.ts';
import { readAllQuotas } from '../data/transfer/quotas.ts';
import type { Page } from '../page.ts';
import { addressOfPrefix } from './usage-api.ts';

/** Gives each refusal at a quota on a page its figures, which the member's message lacks. */
export function withQuotaUsage(View: Page['view']): Page['view'] {
  return (props) => (
    <quotaUsageContext.Provider value={(name) => <QuotaUsage api={props.api} prefix={typedKey(name)} />}>
      <View {...props} />
    </quotaUsageContext.Provider>
  );
}

/** A user who may not read the whole prefix gets only the link. */
function QuotaUsage({ api, prefix }: { readonly api: Api; readonly prefix: string }) {
  const { value } = usePolled((signal) => readAllQuotas(api, signal), null, [api, prefix]);
  const quota = value?.find((each) => each.prefix === prefix);
  return (
    <p>
      {quota && `In use: ${figuresOf(quota)}. `}
      <a href={addressOfPrefix(prefix)}>See what fills it.</a>
    </p>
  );
}
