import { QuorateError } from '@quorate/client';

/**
 * Counts the Keyvs that use one store, and refuses those that would mix their entries. A Keyv does not identify itself,
 * so it is recognized by the steps with which it takes a store:
 *
 * - Keyv 5 calls `on` with a listener that emits the error again, and sets `namespace`.
 * - Keyv 6 reads `capabilities`, calls `on`, and sets `namespace` only if it has one.
 *
 * The empty text stands for no namespace.
 */
export class KeyvUsers {
  /** The Keyvs that have set a namespace. */
  #named = 0;
  /** The Keyvs of version 6 that have not. */
  #unnamed = 0;
  #lastStep: 'capabilities' | 'on' | null = null;

  /** `changesLayout` is true if no Keyv 6 has had the store yet. */
  askCapabilities(changesLayout: boolean): void {
    if (changesLayout && this.#named > 0) throw refusal('a Keyv 5 uses this store already');
    this.#lastStep = 'capabilities';
  }

  /** A program may also call `on`, so that alone counts no Keyv. */
  listen(listener: unknown): void {
    const isKeyv6 = this.#lastStep === 'capabilities';
    if (isKeyv6) this.#unnamed += 1;
    this.#lastStep = !isKeyv6 && /\.emit\(.error.,/.test(String(listener)) ? 'on' : null;
  }

  /** Throws if the namespace would change for another Keyv too. */
  name(current: string, wanted: string): void {
    const isKeyv5 = this.#lastStep === 'on';
    const isNew = isKeyv5 || this.#unnamed > 0;
    this.#lastStep = null;
    if (isNew && !isKeyv5) this.#unnamed -= 1;
    const others = this.#named + this.#unnamed - (isNew ? 0 : 1);
    if (others > 0 && wanted !== current) throw mixed(current, wanted, isKeyv5 ? listenerNote : '');
    if (isNew) this.#named += 1;
  }

  /**
   * A Keyv 6 without a namespace takes over that of the store, with no step at which it could be refused. So the calls
   * are refused instead. These are the calls of all Keyvs, because a call does not say which one has made it.
   */
  checkCall(current: string): void {
    if (this.#unnamed > 0 && current !== '') throw mixed(current, '');
  }
}

const listenerNote = " (a listener of the store that emits 'error' again counts as a Keyv)";

function mixed(current: string, wanted: string, note = ''): QuorateError {
  const [one, other] = [current, wanted].map((name) =>
    name === '' ? 'no namespace' : `the namespace ${JSON.stringify(name)}`,
  );
  return refusal(`a Keyv with ${one} and one with ${other} would mix their entries in one store${note}`);
}

function refusal(problem: string): QuorateError {
  const remedy =
    'give each Keyv a store of its own, as in new Keyv({ store: new QuorateKeyv({ client }), namespace })';
  return new QuorateError('invalid-argument', `${problem}: ${remedy}`);
}
