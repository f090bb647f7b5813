// Release 0.9.0 stored options as the program gave them, such as numbers as text, and it stored `null` for `NaN` and
// `Infinity`. These functions convert such values. They run at every fetch, so they change their argument in place. It
// must be freshly parsed or built.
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
  // In release 0.9.0, a `keepLogs` that was negative or a fraction could leave lines before `start`. Include those
  // lines again.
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

/**
 * Deletes the fields that are `null`, also in nested objects, because a stored `null` means that an option is not
 * given.
 */
export function dropNulls<Options extends object>(options: Options): Options {
  for (const name in options) {
    const value = options[name];
    if (value === null) delete options[name];
    else if (typeof value === 'object' && !Array.isArray(value)) dropNulls(value);
  }
  return options;
}
