/** What the members have used since their start. */
export type Usage = {
  readonly cpuSeconds: number;
  /** Flushes of the log to the disk. */
  readonly flushes: number;
  /** The memory of the member that has the most. */
  readonly residentBytesMax: number;
};

const timeoutMs = 5_000;

/** Reads the usage of all members from their metrics. Null if one of them does not tell, such as behind a gateway. */
export async function readUsage(endpoints: readonly string[]): Promise<Usage | null> {
  const members = await Promise.all(endpoints.map(readMetrics));
  const values = (name: string): number[] => members.map((text) => metric(text, name));
  const usage = {
    cpuSeconds: sum(values('process_cpu_seconds_total')),
    flushes: sum(values('etcd_disk_wal_fsync_duration_seconds_count')),
    residentBytesMax: Math.max(...values('process_resident_memory_bytes')),
  };
  return Object.values(usage).some(Number.isNaN) ? null : usage;
}

/** How many changes of leader a member has seen since its start. NaN if it does not tell. */
export async function readLeaderChanges(endpoint: string): Promise<number> {
  return metric(await readMetrics(endpoint), 'etcd_server_leader_changes_seen_total');
}

async function readMetrics(endpoint: string): Promise<string> {
  const url = endpoint.includes('://') ? endpoint : `http://${endpoint}`;
  try {
    const response = await fetch(new URL('/metrics', url), { signal: AbortSignal.timeout(timeoutMs) });
    return await response.text();
  } catch {
    return ''; // The report leaves out what it does not know.
  }
}

/** The value of a metric without labels. NaN if there is none. */
function metric(text: string, name: string): number {
  return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
