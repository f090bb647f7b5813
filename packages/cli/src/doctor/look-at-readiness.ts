import type { SafetyCheck } from './stop-safety.ts';

const probeTimeoutMs = 5_000;

/**
 * Judges the stop of a pod that may not log in, by `/readyz` of the initial members, which needs no login and makes a linearizable
 * read. It cannot learn the voters, so all other endpoints must be ready. Null unless these are three or more, without TLS.
 */
export async function lookAtReadiness(
  endpoints: string,
  pod: string,
  earlier: readonly string[],
): Promise<SafetyCheck | null> {
  const urls = endpoints
    .split(',')
    .flatMap((each) => (each.startsWith('http://') ? new URL('/readyz', each) : []));
  if (urls.length < 3) return null;
  const problems = await Promise.all(urls.map(problemAt));
  const own = urls.findIndex(({ hostname }) => hostname.startsWith(`${pod}.`));
  const isOut = own < 0 ? !problems.includes(null) : problems[own] !== null;
  const obstacles = [
    ...problems.filter((each, at) => each !== null && at !== own),
    ...earlier.map((name) => `${name} stops first`),
  ];
  if (obstacles.length > 0) return { kind: 'wait', reason: obstacles.join('; '), isOut };
  return { kind: 'safe', reason: 'the other endpoints are ready' };
}

async function problemAt(url: URL): Promise<string | null> {
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(probeTimeoutMs) });
    await response.text();
    return response.ok ? null : `${url.host} is not ready`;
  } catch (error) {
    return `${url.host} does not answer: ${String(error)}`;
  }
}
