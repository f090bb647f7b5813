import type { Api } from '../../../api/api.ts';
import { method } from '../../../api/method.ts';
import { listedMax } from './job-api.ts';

const list = method<
  {
    readonly key: string;
    readonly range_end: string;
    readonly suffix: string;
    readonly preview_bytes: number;
  },
  {
    readonly entries?: readonly {
      readonly key: string;
      readonly preview?: { readonly beginning?: string };
    }[];
    readonly next?: string;
  }
>('quorate/browse/list');

/** A member looks at 100,000 keys for each request. */
const requestsMax = 200;
const definitionKey = /^(.+schedule\/[^/]+)\/job$/s;
const definitionStart = '{"expression":';

/** Finds the first jobs in the namespaces that the user may read, as `quorate jobs list` does. See `Job.path`. */
export async function searchJobs(
  api: Api,
  signal: AbortSignal,
): Promise<{ readonly paths: readonly string[]; readonly isComplete: boolean }> {
  const search = { range_end: btoa('\0'), suffix: btoa('/job'), preview_bytes: definitionStart.length };
  const paths: string[] = [];
  let key = btoa('\0');
  for (let requests = 0; key !== '' && requests < requestsMax && paths.length <= listedMax; requests += 1) {
    const { entries = [], next = '' } = await api.call(list, { ...search, key }, signal);
    for (const entry of entries) {
      const path = definitionKey.exec(atob(entry.key))?.[1];
      if (path !== undefined && atob(entry.preview?.beginning ?? '') === definitionStart) paths.push(path);
    }
    key = next;
  }
  return { paths: paths.slice(0, listedMax), isComplete: key === '' && paths.length <= listedMax };
}
