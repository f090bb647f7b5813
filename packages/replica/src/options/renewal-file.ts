/** What the clocks of a machine show at one moment, in milliseconds. */
export type MachineTime = {
  readonly wallMs: number;
  /** Since the boot, with suspensions. */
  readonly uptimeMs: number;
  /**
   * Since the boot, without suspensions, like the clock by which an owner times its lease. Null if the runtime has no
   * such clock.
   */
  readonly awakeMs: number | null;
  /** The CRC-32 of the kernel's boot id, or 0 if that is unknown. */
  readonly bootId: number;
};

/**
 * The file in which a member records the renewals of ownership leases, with what it must know about its machine to use
 * them. A write is not flushed, but it survives a crash of the process. `write` and `empty` throw the error of the
 * disk.
 */
export interface RenewalFile {
  readonly path: string;
  /** What the file held when it was opened. */
  readonly found: Uint8Array;
  /** Whether the owners of leases can be other processes than the member's. */
  readonly hasOutsideOwners: boolean;
  /** By how much this process has seen the wall clock step ahead before it started the member, in milliseconds. */
  readonly clockStepMs: () => number;
  now(): MachineTime;
  write(source: Uint8Array, position: number): void;
  empty(): void;
  close(): void;
}

/** `directory` is the state machine's directory. Resolves to null if the member has no renewal file. */
export type OpenRenewalFile = (directory: string) => Promise<RenewalFile | null>;
