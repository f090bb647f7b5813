/** The user of all clients whose permissions are not in question. Nobody changes its password. */
export const rootLogin = { name: 'root', password: 'root' } as const;

/** Stands for scrypt, which takes real time in other threads. */
export function hashOf(password: string): string {
  return `plain:${password}`;
}
