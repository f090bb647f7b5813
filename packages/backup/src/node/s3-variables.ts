import { advice, adviceOf, flag, MalformedValue } from '@quorate/text';
import { BucketError } from '../format/bucket.ts';
import type { Profile } from './aws-file.ts';
import type { Variables } from './s3-keys.ts';

export type SettingsFile = { readonly source: string; readonly profile: Profile };

/** Looks settings up as AWS's tools do: in the environment, and then in the files. It knows which of the files' had no effect. */
export class S3Variables {
  readonly #environment: Variables;
  readonly #files: readonly SettingsFile[];
  readonly #used = new Map<string, string | undefined>();

  constructor(environment: Variables, files: readonly SettingsFile[]) {
    this.#environment = environment;
    this.#files = files;
  }

  readonly get: Variables = (name) => this.first((text) => text, undefined, [name]) ?? undefined;

  /** The value of an option, or else of the first of `names` in the first place that has one. Fails with `denied`. */
  first<T>(
    parse: (text: string) => T,
    option: { flag: string; text: string | undefined } | undefined,
    names: readonly string[],
  ): T | null {
    const found = [
      { source: flag(option?.flag ?? ''), text: option?.text },
      ...names.map((name) => ({ source: name, text: this.#environment(name) })),
      ...this.#files.flatMap(({ source, profile }) =>
        names.map((name) => ({ source: `${name} in ${source}`, text: profile.get(name) || undefined })),
      ),
    ].find(({ text }) => text !== undefined);
    for (const name of names) if (!this.#used.has(name)) this.#used.set(name, found?.text);
    try {
      return found?.text === undefined ? null : parse(found.text);
    } catch (error) {
      throw error instanceof MalformedValue
        ? new BucketError('denied', advice`${found?.source ?? ''} ${adviceOf(error)}`)
        : error;
    }
  }

  /** The settings of the files that no lookup has returned, without keys and proxies that were not needed. */
  unused(): { readonly name: string; readonly isEmpty: boolean; readonly warning: string }[] {
    return this.#files.flatMap(({ source, profile }) =>
      [...profile].flatMap(([name, value]) => {
        if (/ACCESS_KEY|SESSION_TOKEN|_PROXY$/.test(name)) return [];
        if (value === (this.#used.get(name) ?? this.#environment(name))) return [];
        const reason = this.#used.has(name) ? 'is overridden by another setting' : 'is not supported there';
        const isEmpty = value === '';
        return { name, isEmpty, warning: `${name} in ${source} ${isEmpty ? 'is empty' : reason}` };
      }),
    );
  }
}
