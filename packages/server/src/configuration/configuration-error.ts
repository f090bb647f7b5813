import { carryAdvice, type Wording } from '@quorate/text';
import { recognizeAcrossCopies } from '@quorate/protocol/runtime';

export { MalformedValue } from '@quorate/text';

/** One problem in a configuration. */
export type ConfigurationProblem = {
  /** The source of the value, such as `--name` or `quorate.yaml, line 3, name`. Null for a conflict between options. */
  readonly source: string | null;
  /** What is wrong and what to do about it, on one line, without a full stop. */
  readonly message: string;
};

/** A problem before formatting: its message may still contain structured references to options. */
export type Problem = { readonly source: string | null; readonly message: Wording };

/**
 * The configuration of a member is invalid. The error lists all problems, so that they can be fixed at once. `message`
 * has one line for each problem.
 */
export class ConfigurationError extends Error {
  static {
    recognizeAcrossCopies(ConfigurationError, 'ConfigurationError');
  }

  override readonly name = 'ConfigurationError';
  readonly problems: readonly ConfigurationProblem[];

  constructor(problems: readonly ConfigurationProblem[]);
  /** For Quorate's own packages: accepts messages with structured advice. */
  constructor(problems: readonly Problem[]);
  constructor(problems: readonly Problem[]) {
    super(problems.map(formatProblem).join('\n'));
    this.problems = problems.map(({ source, message }) =>
      carryAdvice({ source, message: String(message) }, message),
    );
  }
}

function formatProblem({ source, message }: Problem): string {
  return source === null ? String(message) : `${source}: ${String(message)}`;
}
