import { homedir } from 'node:os';
import type { Context } from './context.ts';

/** The user's home directory. It is the root for a user that the system does not know, as in many containers. */
export function homeOf(environment: Context['environment']): string {
  try {
    return environment['HOME'] || homedir();
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return '/';
    throw error;
  }
}
