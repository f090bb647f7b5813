/** The help of `--bump-revision`. */
export const bumpDescription =
  'raise the revision by this number, and compact all history; 0 keeps both (default: 1000000000)';
