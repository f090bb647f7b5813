import type { ValueType } from './value-type.ts';

/**
 * One option of a member. The flag, the environment variable, the key in a configuration file, the help text and the
 * reference page are all made from this declaration.
 */
export type Option<T> = {
  /** In kebab-case: the flag without its dashes, and the key in a configuration file. */
  readonly name: string;
  readonly type: ValueType<T>;
  /** Says in one sentence what the option does. */
  readonly summary: string;
  /** Says why to change the option, and what that costs. */
  readonly reason: string;
  /** Whether an empty value means the default, as it does for each option with `derivedDefault`. Default false. */
  readonly mayBeEmpty?: boolean;
};

/** An option with a fixed default. */
export type OptionWithDefault<T> = Option<T> & {
  readonly default: T;
  /** Describes the behaviour when the option is unset, if that differs from setting it to `default`. */
  readonly derivedDefault?: string;
};

/** An option whose default depends on other options. `derivedDefault` describes it. */
export type DerivedOption<T> = Option<T> & { readonly derivedDefault: string };

/** Declares an option. The compiler infers the type of its values. */
export function option<T>(
  declaration: Option<T> & { readonly default: NoInfer<T>; readonly derivedDefault?: string },
): OptionWithDefault<T> {
  return declaration;
}

/** Declares an option whose default depends on other options. */
export function derivedOption<T>(declaration: DerivedOption<T>): DerivedOption<T> {
  return declaration;
}

/** The flag that sets an option. */
export function flagOf(declaration: { readonly name: string }): string {
  return `--${declaration.name}`;
}

/** The environment variable that sets an option. */
export function environmentVariableOf(declaration: { readonly name: string }): string {
  return `QUORATE_${declaration.name.toUpperCase().replaceAll('-', '_')}`;
}

/** The environment variable of a flag of etcd. */
export function etcdVariableOf(name: string): string {
  return `ETCD_${name.toUpperCase().replaceAll('-', '_')}`;
}
