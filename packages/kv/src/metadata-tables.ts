import { AuthTable } from './auth/auth-table.ts';
import { AlarmTable } from './cluster/alarm-table.ts';
import { MemberAttributesTable } from './cluster/member-attributes.ts';
import { TermTable } from './cluster/term-table.ts';
import { VersionTable } from './cluster/version-table.ts';
import type { MetadataChanges } from './engine/changed-metadata.ts';
import type { Fact } from './engine/engine.ts';
import { QuotaTable } from './mvcc/quota-table.ts';
import { SessionTable } from './sessions/session-table.ts';
import { TimeTable } from './time/time-table.ts';

/** The replicated state besides keys and leases. Each table is stored as metadata entries of the engine. */
export class MetadataTables {
  members = new MemberAttributesTable();
  sessions = new SessionTable();
  readonly alarms = new AlarmTable();
  readonly auth = new AuthTable();
  readonly versions = new VersionTable();
  readonly times = new TimeTable();
  readonly terms = new TermTable();
  readonly quotas = new QuotaTable();

  /** Replaces the content of all tables. `members` and `sessions` become new objects. */
  restore(facts: readonly Fact[]): void {
    this.members = new MemberAttributesTable();
    this.sessions = new SessionTable();
    for (const table of [this.members, this.alarms, this.versions, this.sessions, this.times, this.terms])
      table.restore(facts);
    this.quotas.restore(facts);
    // While a snapshot is installed, the present users and permissions stay in force.
    if (facts.length > 0) this.auth.restore(facts);
  }

  /** The changes since the last call, for a commit. */
  takeMetadata(): MetadataChanges[] {
    const tables = [
      this.members,
      this.alarms,
      this.sessions,
      this.auth,
      this.versions,
      this.times,
      this.terms,
      this.quotas,
    ];
    return tables.map((table) => table.takeMetadata());
  }
}
