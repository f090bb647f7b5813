/**
 * The values of BullMQ's `ErrorCode`, which programs compare with `error.code`. They are copied, because the adapter
 * imports only types from BullMQ.
 */
const codes = {
  missingJob: -1,
  missingLock: -2,
  wrongState: -3,
  pendingChildren: -4,
  missingParent: -5,
  otherLock: -6,
  otherParent: -7,
  scheduledJob: -8,
  failedChildren: -9,
  scheduledIdTaken: -10,
  scheduledSlotsTaken: -11,
} as const;

/**
 * The parts of an error message. `command` is the name that BullMQ's Redis backend gives the call. `job` is a job id,
 * or the key of a parent.
 */
export type Subject = { readonly command: string; readonly job?: string; readonly state?: string };

/** An error with the same code and message as BullMQ's Redis backend gives, because programs match on them. */
export class Refusal extends Error {
  readonly code: number;

  constructor(cause: keyof typeof codes, { command, job, state }: Subject) {
    const messages: Record<keyof typeof codes, string> = {
      missingJob: `Missing key for job ${job}. ${command}`,
      missingLock: `Missing lock for job ${job}. ${command}`,
      wrongState: `Job ${job} is not in the ${state} state. ${command}`,
      pendingChildren: `Job ${job} has pending dependencies. ${command}`,
      missingParent: `Missing key for parent job ${job}. ${command}`,
      otherLock: `Lock mismatch for job ${job}. Cmd ${command} from ${state}`,
      otherParent: `The parent job ${job} cannot be replaced. ${command}`,
      scheduledJob: `Job ${job} belongs to a job scheduler and cannot be removed directly. ${command}`,
      failedChildren: `Cannot complete job ${job} because it has at least one failed child. ${command}`,
      scheduledIdTaken: `Cannot create job scheduler iteration - job ID already exists. ${command}`,
      scheduledSlotsTaken: `Cannot create job scheduler iteration - current and next time slots already have jobs. ${command}`,
    };
    super(messages[cause]);
    this.code = codes[cause];
    // BullMQ does not retry a job after an error with this name.
    if (cause === 'failedChildren') this.name = 'UnrecoverableError';
  }
}
