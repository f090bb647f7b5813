/** A test of some releases that may fail today. */
export type AcceptedDifference = {
  readonly releases: readonly string[];
  /** The end of the file's path in those releases. */
  readonly file: string;
  /** The names of the tests. Each is the name of the test itself, without those of its suites. */
  readonly tests?: readonly string[];
  /** Tests that now wait for ever. They run apart, with a short time limit. */
  readonly hanging?: readonly string[];
  /** Why the old result was wrong, or which detail the tests depend on that is no promise. */
  readonly reason: string;
};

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
  /** The number of tests that passed or differ for an accepted reason, and that are in no problem. */
  readonly passed: number;
  readonly accepted: number;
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
  let passed = 0;
  const entries = list.flatMap(({ releases, file, tests = [], hanging = [] }) =>
    releases.flatMap((release) =>
      [...tests, ...hanging].map((name) => ({ release, file, name, ran: false, failed: false })),
    ),
  );
  for (const { release, path, tests } of results) {
    for (const { name, failure } of tests) {
      const entry = entries.find(
        (each) => each.release === release && path.endsWith(`/${each.file}`) && each.name === name,
      );
      if (entry !== undefined) {
        entry.ran = true;
        entry.failed ||= failure !== null;
      } else if (failure !== null) {
        problems.push(`Differs: ${release} ${path}: ${name}\n${failure}`);
      } else {
        passed += 1;
      }
    }
  }
  for (const { release, file, name, ran, failed } of entries) {
    if (failed || !(ran || completeReleases.includes(release))) continue;
    problems.push(
      `${ran ? 'Passes' : 'Did not run'}, but is listed as a difference: ${release} ${file}: ${name}`,
    );
  }
  const accepted = entries.filter(({ failed }) => failed).length;
  return { passed: passed + accepted, accepted, problems };
}
