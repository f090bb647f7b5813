/** The options that say as whom a command logs in. */
export type LoginOptions = { readonly user?: string | undefined; readonly passwordFile?: string | undefined };

/** The name in `--user`, which may be printed. With a password file it is the whole text. Otherwise a colon begins the password. */
export function loginName({ user, passwordFile }: LoginOptions): string | undefined {
  return passwordFile === undefined ? user?.split(':', 1)[0] : user;
}
