import { relative } from 'node:path';
import { environmentVariableOf, options as serverOptions } from '@quorate/server/configuration';
import { CliError } from '../cli-error.ts';
import { type ClusterNote, defaultClientPort, endpointsIn, noteCluster } from '../connection/cluster-note.ts';
import { endpointsOf } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { pastedWord } from '../format/pasted-word.ts';
import { formatTable } from '../format/table.ts';
import { styled } from '../output.ts';
import type { CertificateFiles } from './cluster-certificates.ts';
import { memberEnvironment, memberFlags, type MemberPlan } from './cluster-plan.ts';
import { LeaderReports, type KnownLeader } from './leader-reports.ts';
import { MemberProcess } from './member-process.ts';
import type { StopSignals } from './stop-signals.ts';
import type { MemberList, MemberReport } from './supervision.ts';

export type LocalClusterOptions = {
  readonly plans: readonly MemberPlan[];
  /** The files for clients, if the cluster uses TLS. */
  readonly certificates: CertificateFiles | null;
  readonly directory: string;
  readonly signals: StopSignals;
  readonly context: Context;
};

/**
 * The time after which members that have not stopped are killed. It is long, because a second Ctrl-C kills them at
 * once. No data is lost in either case.
 */
const stopTimeoutMs = 60_000;

/** Starts the members of `quorate up`, prints what happens to them, and stops them. */
export class LocalCluster {
  readonly #options: LocalClusterOptions;
  readonly #members: MemberProcess[] = [];
  readonly #leaderReports = new LeaderReports();
  readonly #up = new Set<string>();
  readonly #removed = new Set<string>();
  readonly #waitReasons = new Set<string>();
  readonly #failures = new Map<string, string>();
  readonly #ready = Promise.withResolvers<KnownLeader>();
  readonly #startFailed = Promise.withResolvers<CliError>();
  readonly #allGone = Promise.withResolvers<void>();
  /** The leader, if a majority elected it before all members had started. */
  #earlyLeader: KnownLeader | null = null;
  /** The newest list of the cluster's members. It differs from the plans after `quorate member add` or `remove`. */
  #listed: MemberList;
  #noteFiles: Disposable | null = null;
  #phase: 'starting' | 'running' | 'stopping' = 'starting';

  constructor(options: LocalClusterOptions) {
    this.#options = options;
    this.#listed = { members: options.plans.map(({ id, name }) => ({ id, name, clientUrls: [] })), index: 0 };
  }

  /** Runs the cluster until a signal stops it. Rejects if a member cannot start, or when all members have exited. */
  async run(): Promise<void> {
    const { signals, directory, context } = this.#options;
    this.#noteFiles = noteCluster(this.#note(), directory, context);
    try {
      this.#start();
      const stopped = signals.first.then(() => null);
      const outcome = await Promise.race([this.#ready.promise, this.#startFailed.promise, stopped]);
      if (outcome instanceof CliError) throw outcome;
      if (outcome === null) return;
      this.#phase = 'running';
      this.#announceReady(outcome);
      const end = await Promise.race([stopped, this.#allGone.promise.then(() => 'gone' as const)]);
      if (end === 'gone')
        throw new CliError('all members have exited', { hint: `See ${this.#path('m1.log')}.` });
    } finally {
      await this.#stop();
      this.#noteFiles[Symbol.dispose]();
    }
  }

  #note(): ClusterNote {
    const own = this.#listedPlans().map(({ clientPort }) => clientPort);
    const urls = this.#listed.members.flatMap(({ clientUrls }) => clientUrls);
    // A note names only ports of this machine.
    const published = urls.flatMap((url) => /\/\/(?:127\.0\.0\.1|localhost):(\d+)/.exec(url)?.[1] ?? []);
    const clientPorts = [...new Set([...own, ...published.map(Number)])];
    return { pid: process.pid, clientPorts, tls: this.#options.certificates !== null };
  }

  #listedPlans(): readonly MemberPlan[] {
    return this.#options.plans.filter(({ id }) => this.#listed.members.some((member) => member.id === id));
  }

  #handleMembers(list: MemberList): void {
    if (list.index < this.#listed.index || this.#phase === 'stopping') return;
    const before = endpointsIn(this.#note());
    this.#listed = list;
    const note = this.#note();
    if (endpointsIn(note) === before) return;
    this.#noteFiles?.[Symbol.dispose]();
    this.#noteFiles = noteCluster(note, this.#options.directory, this.#options.context);
    if (this.#phase === 'running') this.#print(`the endpoints are now ${endpointsIn(note)}`, 'cyan');
  }

  #start(): void {
    const { plans, context } = this.#options;
    for (const plan of plans) {
      const member = MemberProcess.start({
        plan,
        program: context.program,
        environment: memberEnvironment(context.environment),
        onReport: (report) => this.#handleReport(plan, report),
        onExit: (reason) => this.#handleExit(plan, reason),
      });
      this.#members.push(member);
    }
  }

  #handleReport(plan: MemberPlan, report: MemberReport): void {
    switch (report.kind) {
      case 'waiting':
        if (!this.#waitReasons.has(report.reason))
          this.#print(`${plan.name} waits: ${report.reason}`, 'yellow');
        this.#waitReasons.add(report.reason);
        return;
      case 'up':
        this.#up.add(plan.id);
        if (this.#areAllUp()) this.#announceMembers();
        return;
      case 'removed':
        this.#handleRemoval(plan);
        return;
      case 'members':
        this.#handleMembers(report);
        return;
      case 'leader':
        this.#printLeader(this.#leaderReports.add(plan.id, report));
        return;
      case 'refused':
        this.#startFailed.resolve(new CliError(`${plan.name} cannot start: ${report.message}`));
        return;
      case 'failed':
        this.#failures.set(plan.id, report.message);
    }
  }

  /** The members that have not been removed from the cluster. */
  #remaining(): readonly MemberProcess[] {
    return this.#members.filter(({ plan }) => !this.#removed.has(plan.id));
  }

  #processOf(id: string): MemberProcess | undefined {
    return this.#members.find(({ plan }) => plan.id === id);
  }

  #areAllUp(): boolean {
    return this.#remaining().every(({ plan }) => this.#up.has(plan.id));
  }

  #handleRemoval(plan: MemberPlan): void {
    this.#removed.add(plan.id);
    this.#print(`${plan.name} was removed from the cluster, and does not run`, 'yellow');
    if (this.#remaining().length === 0)
      this.#startFailed.resolve(new CliError('all members of "quorate up" were removed from the cluster'));
    else if (!this.#up.has(plan.id) && this.#areAllUp()) this.#announceMembers();
    this.#printLeader(this.#leaderReports.remove(plan.id));
  }

  #handleExit(plan: MemberPlan, reason: string): void {
    const isLost = !this.#removed.has(plan.id);
    if (isLost && this.#phase === 'starting') {
      const why = this.#failures.get(plan.id) ?? reason;
      const hint = `See ${this.#path(`${plan.name}.log`)}.`;
      this.#startFailed.resolve(new CliError(`${plan.name} exited during startup: ${why}`, { hint }));
    }
    if (isLost && this.#phase === 'running') this.#printLoss(plan, reason);
    if (this.#members.every((member) => member.isGone)) this.#allGone.resolve();
  }

  #printLoss(plan: MemberPlan, reason: string): void {
    const why = this.#failures.get(plan.id) ?? reason;
    const { directory, environment, program } = this.#options.context;
    const args = ['--config-file', relative(directory, plan.configFile), ...memberFlags(environment)];
    // These hold secrets, so they are not printed.
    const usesAws = args.some((arg) => arg.startsWith('--backup-url=s3:'));
    this.#print(
      `${plan.name} has ended: ${why}. Start it again in another terminal${this.#whereCommandWorks()}${usesAws ? ', with the same AWS_* variables' : ''}:`,
      'yellow',
    );
    this.#line(`            ${program.name} serve ${args.map(pastedWord).join(' ')}`);
    const { members } = this.#listed;
    // A member that was added in another terminal is assumed to run.
    const left = members.filter(({ id }) => this.#processOf(id)?.isGone !== true).length;
    const majority = Math.floor(members.length / 2) + 1;
    if (left < majority) {
      const verb = left === 1 ? 'is' : 'are';
      this.#print(
        `${left} of ${members.length} members ${verb} running, but the cluster needs ${majority}.`,
        'red',
      );
    }
    this.#printLeader(this.#leaderReports.remove(plan.id));
  }

  #printLeader(news: KnownLeader | 'none' | null): void {
    if (news === null || this.#phase === 'stopping') return;
    if (news === 'none') {
      if (this.#phase === 'running') this.#print('no member leads', 'yellow');
      return;
    }
    if (this.#phase === 'running')
      this.#print(`${this.#nameOf(news.leader)} leads in term ${news.term}`, 'green');
    else if (this.#areAllUp()) this.#ready.resolve(news);
    else this.#earlyLeader = news;
  }

  #announceMembers(): void {
    const rows = this.#listed.members.map(({ id, clientUrls }) => {
      const member = this.#processOf(id);
      if (member === undefined) return [`  ${this.#nameOf(id)}`, clientUrls.join() || '-', '-', '-'];
      const { name, clientPort, peerPort } = member.plan;
      return [`  ${name}`, `127.0.0.1:${clientPort}`, `127.0.0.1:${peerPort}`, String(member.pid)];
    });
    rows.sort(([one = ''], [other = '']) => one.localeCompare(other));
    this.#options.context.stdout.write(formatTable(['  MEMBER', 'CLIENTS', 'PEERS', 'PID'], rows));
    if (this.#earlyLeader !== null) this.#ready.resolve(this.#earlyLeader);
  }

  #announceReady({ leader, term }: KnownLeader): void {
    const { certificates, directory, context } = this.#options;
    const plans = this.#listedPlans();
    const scheme = certificates === null ? '' : 'https://';
    const caches = plans.flatMap(({ memcachedPort }) => memcachedPort ?? []);
    const endpoints = endpointsIn(this.#note());
    const data = relative(context.directory, directory) || directory;
    this.#line('');
    this.#line(styled(context.stdout, 'green', `Ready: ${this.#nameOf(leader)} leads in term ${term}.`));
    if (caches.length > 0) {
      this.#line(`Clients of memcached can use ${caches.map((port) => `127.0.0.1:${port}`).join(', ')}.`);
    }
    const where =
      plans[0]?.clientPort === defaultClientPort ? this.#whereCommandWorks() : ', in this directory';
    this.#line(`Try it in another terminal${where}:\n`);
    if (endpointsOf({}, context) !== endpoints) this.#line(exportLine({ QUORATE_ENDPOINTS: endpoints }));
    if (certificates !== null) {
      const { ca, cert, key } = certificates;
      this.#line(exportLine({ QUORATE_CACERT: ca, QUORATE_CERT: cert, QUORATE_KEY: key }));
    }
    this.#line(`  ${this.#options.context.program.name} put greeting hello`);
    this.#line(`  ${this.#options.context.program.name} get greeting\n`);
    const hasConsole = context.environment[environmentVariableOf(serverOptions.console)] !== 'false';
    if (hasConsole) {
      const condition =
        certificates === null ? '' : ' that has the certificate (docs/operating/security.md says how)';
      this.#line(`Or in a browser${condition}:\n`);
      this.#line(`  ${scheme || 'http://'}127.0.0.1:${plans[0]?.clientPort}/console/\n`);
    }
    if (certificates !== null) {
      this.#line('Or with etcdctl:\n');
      const { ca, cert, key } = certificates;
      const files = `--cacert=${ca} --cert=${cert} --key=${key}`;
      this.#line(`  etcdctl --endpoints=${endpoints} ${files} get greeting\n`);
    }
    this.#line(`Ctrl-C stops the cluster. The same command starts it again with the data in ${data}.\n`);
  }

  async #stop(): Promise<void> {
    const wasRunning = this.#phase === 'running';
    this.#phase = 'stopping';
    const living = this.#members.filter((member) => !member.isGone);
    if (living.length === 0) return;
    if (wasRunning) this.#print('stopping', 'cyan');
    const all = Promise.all(living.map((member) => member.gone));
    for (const member of living) member.stop();
    const force = (why: string): void => {
      this.#print(`${why}: killing ${living.filter((member) => !member.isGone).length} members`, 'yellow');
      for (const member of living) member.kill();
    };
    const timer = setTimeout(() => force('members take too long to stop'), stopTimeoutMs);
    let isStopped = false;
    void this.#options.signals.second.then(() => {
      if (!isStopped) force('second signal');
    });
    await all;
    isStopped = true;
    clearTimeout(timer);
    if (wasRunning) this.#print('stopped', 'cyan');
  }

  #print(text: string, colour: 'cyan' | 'green' | 'red' | 'yellow'): void {
    const time = new Date().toTimeString().slice(0, 8);
    this.#line(`${time}  ${styled(this.#options.context.stdout, colour, text)}`);
  }

  /** Outside the project, `npx quorate` would fetch an unrelated package. */
  #whereCommandWorks(): string {
    return this.#options.context.program.name.startsWith('npx ') ? ', in this directory' : '';
  }

  #line(text: string): void {
    this.#options.context.stdout.write(`${text}\n`);
  }

  #nameOf(id: string | null): string {
    return this.#listed.members.find((member) => member.id === id)?.name || `member ${id}`;
  }

  #path(file: string): string {
    const { directory, context } = this.#options;
    return `${relative(context.directory, directory) || '.'}/${file}`;
  }
}

/** A command that sets these variables: for PowerShell on Windows, and for a POSIX shell elsewhere. */
function exportLine(variables: Readonly<Record<string, string>>): string {
  const entries = Object.entries(variables);
  if (process.platform === 'win32') {
    return `  ${entries.map(([name, value]) => `$env:${name} = '${value.replaceAll("'", "''")}'`).join('; ')}`;
  }
  return `  export ${entries.map(([name, value]) => `${name}=${pastedWord(value)}`).join(' ')}`;
}
