import { PublishMember } from '@quorate/protocol';
import type { Fact } from '../engine/engine.ts';

/** The name and the URLs that a member published when it started. */
export type MemberAttributes = { readonly name: string; readonly clientUrls: readonly string[] };

const factPrefix = 'member/';

/** The attributes of all members that have published some. The engine stores each one as a fact. */
export class MemberAttributesTable {
  readonly #attributesById = new Map<bigint, MemberAttributes>();
  #changed: Fact[] = [];

  get all(): ReadonlyMap<bigint, MemberAttributes> {
    return this.#attributesById;
  }

  /** Restores the attributes from an engine's facts. */
  restore(facts: readonly Fact[]): void {
    for (const { name, content } of facts) {
      if (name.startsWith(factPrefix)) {
        const { memberId, name, clientUrls } = PublishMember.decode(content);
        this.#attributesById.set(memberId, { name, clientUrls });
      }
    }
  }

  publish(request: PublishMember): void {
    const { memberId, name, clientUrls } = request;
    this.#attributesById.set(memberId, { name, clientUrls });
    const fact = `${factPrefix}${memberId.toString(16)}`;
    this.#changed.push({ name: fact, content: PublishMember.encode(request).finish() });
  }

  /** Returns the facts that have changed since the last call. The caller must commit them. */
  takeFacts(): readonly Fact[] {
    const taken = this.#changed;
    this.#changed = [];
    return taken;
  }
}
