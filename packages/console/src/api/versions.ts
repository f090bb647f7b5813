import type { Api } from './api.ts';
import { idOf, numberOf } from './json-values.ts';
import { method } from './method.ts';

/** Ids are in hexadecimal. packages/protocol/proto/quorate/v1/versions.proto explains the fields. */
export type Versions = {
  readonly clusterVersion: number;
  readonly members: readonly MemberVersions[];
  readonly delayMs: number;
};

type MemberVersions = {
  readonly id: string;
  /** The id, if the member has never run. */
  readonly name: string;
  /** Null if the member did not answer. */
  readonly release: string | null;
  /** Null if the member did not answer, or its release does not say. */
  readonly versionMax: number | null;
  readonly isHolding: boolean;
};

type JsonVersions = {
  readonly cluster_version?: number;
  readonly delay_ms?: string;
  readonly members?: readonly {
    readonly id?: string;
    readonly name?: string;
    readonly release?: string;
    readonly version_max?: number;
    readonly is_holding?: boolean;
  }[];
};

const getVersions = method<object, JsonVersions>('quorate/versions/get', { timeoutMs: 10_000 });

export async function readVersions(api: Api, signal: AbortSignal): Promise<Versions> {
  const json = await api.call(getVersions, {}, signal);
  return {
    clusterVersion: json.cluster_version ?? 0,
    members: (json.members ?? []).map((member) => ({
      id: idOf(member.id),
      name: member.name ?? idOf(member.id),
      release: member.release ?? null,
      versionMax: member.version_max ?? null,
      isHolding: member.is_holding ?? false,
    })),
    delayMs: numberOf(json.delay_ms),
  };
}
