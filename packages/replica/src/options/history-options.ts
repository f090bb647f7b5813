/** How much history a cluster keeps. */
export type AutoCompactionPolicy =
  /** Every state of the last `retentionMs` milliseconds stays readable. */
  | { readonly mode: 'periodic'; readonly retentionMs: number }
  /** The latest `revisions` revisions stay readable. */
  | { readonly mode: 'revision'; readonly revisions: number };

/**
 * The policy if the operator has set none, in a cluster that was bootstrapped with this default: the last `retentionMs`
 * milliseconds stay, and at least the newest `minVersions` replaced versions.
 */
export type DefaultRetention = {
  readonly mode: 'default';
  readonly retentionMs: number;
  readonly minVersions: number;
};

export type RetentionPolicy = AutoCompactionPolicy | DefaultRetention;

export const defaultRetention: DefaultRetention = {
  mode: 'default',
  retentionMs: 24 * 3_600_000,
  minVersions: 250_000,
};
