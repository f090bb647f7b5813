// Runs the tests of bullmq.test.ts with the oldest BullMQ that the backend supports.
import { registerHooks } from 'node:module';

registerHooks({
  resolve: (specifier, context, next) => next(specifier === 'bullmq' ? 'bullmq-oldest' : specifier, context),
});
await import('./bullmq.test.ts');
