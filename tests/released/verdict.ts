import { type AcceptedDifference, concerns } from './difference.ts';

export type TestResult = {
  readonly name: string;
  /** The failure, or null if the test passed. */
  readonly failure: string | null;
};

/** What one file of one release did. Tests that were skipped have no result. */
export type FileResult = {
  readonly release: string;
  readonly path: string;
  readonly tests: readonly TestResult[];
};

export type Verdict = {
  /** The number of tests without a problem, which includes the accepted differences. */
  readonly passed: number;
  readonly accepted: number;
  /** One text for each change of behaviour among the accepted differences that occurred. */
  readonly changes: readonly string[];
  /** One text for each failure that is not accepted, and for each accepted one that did not occur. */
  readonly problems: readonly string[];
};

/** Compares results with the list. An entry whose test did not run is a problem only in `completeReleases`. */
export function judge(
  results: readonly FileResult[],
  list: readonly AcceptedDifference[],
  completeReleases: readonly string[],
): Verdict {
  const problems: string[] = [];
  const changes = new Set<string>();
  const entries = list.flatMap((difference) =>
    difference.releases.flatMap((release) =>
      Object.entries(difference.tests).map(([name, { length }]) => ({
        difference,
        release,
        name,
        isAmended: length > 0,
      })),
    ),
  );
  const notRun = new Set(entries);
  let passed = 0;
  let accepted = 0;
  for (const { release, path, tests } of results) {
    for (const { name, failure } of tests) {
      const test = `${release} ${path}: ${name}`;
      const entry = entries.find(
        (each) => each.release === release && each.name === name && concerns(each.difference, release, path),
      );
      if (entry === undefined) {
        if (failure === null) passed += 1;
        else problems.push(`Differs: ${test}\n${failure}`);
        continue;
      }
      notRun.delete(entry);
      const { difference, isAmended } = entry;
      if (isAmended && failure !== null)
        problems.push(`Differs, although it is amended: ${test}\n${failure}`);
      else if (!isAmended && failure === null)
        problems.push(`Passes, but is listed as a difference: ${test}`);
      else {
        accepted += 1;
        if (difference.kind === 'changed-behaviour')
          changes.add(`Programs of ${release}: ${difference.reason}`);
      }
    }
  }
  for (const { difference, release, name } of notRun) {
    if (completeReleases.includes(release))
      problems.push(`Did not run, but is listed as a difference: ${release} ${difference.file}: ${name}`);
  }
  return { passed: passed + accepted, accepted, changes: [...changes], problems };
}
