import { QuorateError } from '@quorate/client';

/** A change of the store's namespace. */
type Renaming = { readonly current: string; readonly wanted: string; readonly undo: () => void };

/**
 * Counts the Keyvs that use one store, and refuses those that would mix their entries. A Keyv does not identify itself,
 * so it is recognized by the steps with which it takes a store:
 *
 * - Keyv 5 sets `namespace`, and reads `opts`. Its call of `on` proves nothing, because a program may make the same.
 * - Keyv 6 reads `capabilities`, calls `on`, and sets `namespace` only if it has one.
 *
 * The empty text stands for no namespace.
 */
export class KeyvUsers {
  /** The Keyvs that have set a namespace. */
  #named = 0;
  /** The Keyvs of version 6 that have not. */
  #unnamed = 0;
  #lastStep: 'capabilities' | Renaming | null = null;

  /** `changesLayout` is true if no Keyv 6 has had the store yet. */
  askCapabilities(changesLayout: boolean): void {
    if (changesLayout && this.#named > 0) throw refusal('a Keyv 5 uses this store already');
    this.#lastStep = 'capabilities';
  }

  /** A program may also call `on`, so that alone counts no Keyv. */
  listen(): void {
    if (this.#lastStep === 'capabilities') this.#unnamed += 1;
    this.#lastStep = null;
  }

  /** Throws if the namespace would change for another Keyv too. */
  name(renaming: Renaming): void {
    const { current, wanted } = renaming;
    const isNew = this.#unnamed > 0;
    this.#lastStep = null;
    this.#unnamed = Math.max(0, this.#unnamed - 1);
    const others = this.#named + this.#unnamed - (isNew ? 0 : 1);
    if (others > 0 && wanted !== current) throw mixed(current, wanted);
    if (isNew) this.#named += 1;
    this.#lastStep = renaming;
  }

  /** Only this step shows that a new Keyv 5 has set the namespace. If that changed it for another Keyv, undoes it and throws. */
  askOptions(): void {
    const step = this.#lastStep;
    this.#lastStep = null;
    if (step === null || step === 'capabilities') return;
    if (this.#named > 0 && step.wanted !== step.current) {
      step.undo();
      throw mixed(step.current, step.wanted);
    }
    this.#named += 1;
  }

  /**
   * A Keyv 6 without a namespace takes over that of the store, with no step at which it could be refused. So the calls
   * are refused instead. These are the calls of all Keyvs, because a call does not say which one has made it.
   */
  checkCall(current: string): void {
    this.#lastStep = null;
    if (this.#unnamed > 0 && current !== '') throw mixed(current, '');
  }
}

function mixed(current: string, wanted: string): QuorateError {
  const [one, other] = [current, wanted].map((name) =>
    name === '' ? 'no namespace' : `the namespace ${JSON.stringify(name)}`,
  );
  return refusal(`a Keyv with ${one} and one with ${other} would mix their entries in one store`);
}

function refusal(problem: string): QuorateError {
  const remedy =
    'give each Keyv a store of its own, as in new Keyv({ store: new QuorateKeyv({ client }), namespace })';
  return new QuorateError('invalid-argument', `${problem}: ${remedy}`);
}
