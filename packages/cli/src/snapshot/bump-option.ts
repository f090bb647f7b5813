/** The help of `--bump-revision`. */
export const bumpDescription =
  'raise the revision by at least this number, and compact all history; 0 keeps both';
