import type { Clock, Logger } from '@quorate/replica';
import { ConnectFailures } from '../clients/connect-failures.ts';
import { ConnectedClients } from '../clients/connected-clients.ts';
import { RecordingLogger } from './recording-logger.ts';

/** The clients of a member `n1` that has no TLS. */
export function testClients(clock: Clock, logger: Logger = new RecordingLogger()): ConnectedClients {
  return new ConnectedClients({ name: 'n1', clock, failures: new ConnectFailures(clock, logger) });
}
