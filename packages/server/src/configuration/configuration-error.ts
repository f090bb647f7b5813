import { recognizeAcrossCopies } from '@quorate/protocol/internal';

export { MalformedValue } from '@quorate/protocol/internal';

/** One problem in a configuration. */
export type ConfigurationProblem = {
  /** The place of the value, such as `--name` or `quorate.yaml, line 3, name`. Null for a conflict between options. */
  readonly source: string | null;
  /** What is wrong and what to do about it, on one line, without a full stop. */
  readonly message: string;
};

/**
 * The configuration of a member is invalid. The error has all problems, so that a person can repair them at once.
 * `message` has one line for each.
 */
export class ConfigurationError extends Error {
  static {
    recognizeAcrossCopies(ConfigurationError, 'ConfigurationError');
  }

  override readonly name = 'ConfigurationError';
  readonly problems: readonly ConfigurationProblem[];

  constructor(problems: readonly ConfigurationProblem[]) {
    super(problems.map(formatProblem).join('\n'));
    this.problems = problems;
  }
}

function formatProblem(problem: ConfigurationProblem): string {
  return problem.source === null ? problem.message : `${problem.source}: ${problem.message}`;
}
