import { PublishMember } from '@quorate/protocol';
import { ChangedMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';

/** The name and the URLs that a member published when it started. */
export type MemberAttributes = { readonly name: string; readonly clientUrls: readonly string[] };

const entryPrefix = 'member/';

/** The attributes of all members that have published some. The engine stores each one as a metadata entry. */
export class MemberAttributesTable {
  readonly #attributesById = new Map<bigint, MemberAttributes>();
  readonly #changed = new ChangedMetadata();

  get all(): ReadonlyMap<bigint, MemberAttributes> {
    return this.#attributesById;
  }

  /** Restores the attributes from an engine's metadata. */
  restore(facts: readonly Fact[]): void {
    for (const { name, content } of facts) {
      if (name.startsWith(entryPrefix)) {
        const { memberId, name, clientUrls } = PublishMember.decode(content);
        this.#attributesById.set(memberId, { name, clientUrls });
      }
    }
  }

  publish(request: PublishMember): void {
    const { memberId, name, clientUrls } = request;
    this.#attributesById.set(memberId, { name, clientUrls });
    this.#changed.set(`${entryPrefix}${memberId.toString(16)}`, PublishMember.encode(request).finish());
  }

  /** Returns and clears the uncommitted changes. The caller must commit them at once. */
  takeMetadata(): MetadataChanges {
    return this.#changed.take();
  }
}
