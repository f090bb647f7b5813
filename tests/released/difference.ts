/** Each occurrence of `replace` in the text of one test becomes `with`. */
export type Amendment = { readonly replace: string; readonly with: string };

/** Tests of some releases that fail today as they were written. A test has one entry for each release. */
export type AcceptedDifference = {
  readonly releases: readonly string[];
  /** The end of the file's path in those releases. */
  readonly file: string;
  /**
   * - `no-promise`: the tests depend on a detail that is no promise, such as an internal class or the wording of a message.
   * - `wrong-result`: the old result was a fault.
   * - `changed-behaviour`: a program that worked can notice the change. This breaks the promise that programs keep working.
   */
  readonly kind: 'no-promise' | 'wrong-result' | 'changed-behaviour';
  /** Which detail it is, or why the result was wrong. For a change: what changed, which programs notice, and why. */
  readonly reason: string;
  /**
   * The amendments of each test, by its own name without those of its suites. They change only what the reason names, and
   * the test must then pass. A test without amendments must fail, so nothing after its failing assertion is checked.
   */
  readonly tests: Readonly<Record<string, readonly Amendment[]>>;
};

/** True if the difference is about the file at `path` of a release. */
export function concerns({ releases, file }: AcceptedDifference, release: string, path: string): boolean {
  return releases.includes(release) && path.endsWith(`/${file}`);
}

/** Applies the amendments for one file of a release, in their order. Throws if one does not match. */
export function amend(
  text: string,
  release: string,
  path: string,
  list: readonly AcceptedDifference[],
): string {
  const tests = list
    .filter((each) => concerns(each, release, path))
    .flatMap((each) => Object.entries(each.tests));
  let amended = text;
  for (const [name, amendments] of tests) {
    for (const amendment of amendments) {
      const test = textOfTest(amended, name);
      if (!test.includes(amendment.replace))
        throw new Error(`${release} ${path} has no test "${name}" that contains: ${amendment.replace}`);
      amended = amended.replace(test, () => test.replaceAll(amendment.replace, () => amendment.with));
    }
  }
  return amended;
}

/** Empty if there is no such test. A test ends at the first line that closes a call at the indentation of its start. */
function textOfTest(text: string, name: string): string {
  const quote = name.includes("'") ? '"' : "'";
  const literal = Math.max(...['test', 'it'].map((call) => text.indexOf(`${call}(${quote}${name}${quote},`)));
  const start = literal === -1 ? startOfTemplate(text, name) : literal;
  if (start === -1) return '';
  const indentation = text.slice(text.lastIndexOf('\n', start) + 1, start);
  const end = text.indexOf(`\n${indentation}});`, start);
  // A test whose body is one call, such as `withTestCluster(...)`, ends differently.
  const callEnd = end === -1 ? text.indexOf(`\n${indentation}  }));`, start) : end;
  return callEnd === -1 ? '' : text.slice(start, callEnd);
}

/** Finds a test in a loop, whose name is a template with one placeholder. Returns -1 if none fits the name. */
function startOfTemplate(text: string, name: string): number {
  for (const { 1: before = '', 2: after = '', index } of text.matchAll(/test\(`([^`$]*)\$\{\w+\}([^`$]*)`,/g))
    if (name.startsWith(before) && name.endsWith(after)) return index;
  return -1;
}
