import { execFile } from 'node:child_process';
import type { createLogger } from '@quorate/server';

/**
 * Tells systemd that the member has started, if systemd waits for that: units with `Type=notify` have a socket for it.
 * Node.js cannot send to such a socket, so systemd's own program does, and the unit needs `NotifyAccess=all`.
 */
export function reportToServiceManager(logger: ReturnType<typeof createLogger>): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return;
  execFile('systemd-notify', ['--ready'], (error) => {
    if (error !== null) {
      logger.warn({}, `cannot tell systemd that the member has started: ${error.message}`);
      return;
    }
    // systemd drops the message of another process than the main one without telling the sender.
    logger.info(
      {},
      'told systemd that the member has started; if it keeps waiting, add NotifyAccess=all to the unit',
    );
  });
}
