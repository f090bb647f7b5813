/** Examples that are tests. */
import '../../examples/outbox/outbox.test.ts';
import '../../examples/tested-leader/counter.test.ts';
import '../../examples/work-queue/work-queue.test.ts';
