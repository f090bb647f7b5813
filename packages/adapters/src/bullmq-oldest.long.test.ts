// Runs tests with the oldest BullMQ that the backend supports. Its `waitUntilFinished` handles no rejection of the
// backend, unlike the newest one's, so only here can the tests of outages find such a rejection.
import { registerHooks } from 'node:module';

registerHooks({
  resolve: (specifier, context, next) => next(specifier === 'bullmq' ? 'bullmq-oldest' : specifier, context),
});
await import('./bullmq.test.ts');
await import('./bullmq-outage-calls.long.test.ts');
