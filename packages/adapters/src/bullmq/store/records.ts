// Release 0.9.0 stores text and numbers as a program gives them, and `null` for `NaN` and `Infinity`. These functions
// convert such values. They change their argument, which must be freshly parsed or built, because every claim calls them.
import { nameOf, optionOf } from './given.ts';
import type { Scheduler, Status } from './layout.ts';

type Writable<Value> = { -readonly [Field in keyof Value]: Value[Field] };
type GivenFields = Pick<Status, 'delay' | 'priority' | 'schedulerId' | 'deduplicationId' | 'log'>;

export function convertStatus<Fields extends GivenFields>(stored: Fields): Fields {
  const status: Writable<GivenFields> = stored;
  const { delay, priority, schedulerId, deduplicationId, log } = status;
  if (delay !== undefined) status.delay = optionOf(delay);
  if (priority !== undefined) status.priority = optionOf(priority);
  if (schedulerId !== undefined) status.schedulerId = nameOf(schedulerId) ?? undefined;
  if (deduplicationId !== undefined) status.deduplicationId = nameOf(deduplicationId) ?? undefined;
  // A `keepLogs` that was negative or a fraction has left lines before the start.
  if (log !== undefined)
    status.log = { start: log.start > log.end ? 0 : Math.floor(log.start), end: log.end };
  return stored;
}

export function convertScheduler(stored: Scheduler): Scheduler {
  const scheduler: Writable<Scheduler> = stored;
  scheduler.every = optionOf(stored.every);
  scheduler.offset = optionOf(stored.offset);
  dropNulls(stored.opts);
  return stored;
}

/** A stored `null` means that an option is not given. */
export function dropNulls<Options extends object>(options: Options): Options {
  for (const name in options) {
    const value = options[name];
    if (value === null) delete options[name];
    else if (typeof value === 'object' && !Array.isArray(value)) dropNulls(value);
  }
  return options;
}
