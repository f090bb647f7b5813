import { doublings, fineDurationBounds, Histogram } from '@quorate/api';
import { collectDefaultMetrics, Counter, Gauge, Registry } from 'prom-client';
import { histogramText } from './histogram-text.ts';
import type { CommitMeter } from './measured-engine.ts';
import type { WriteMeter } from './measured-file-system.ts';
import { durationMetrics } from './duration-metrics.ts';
import { memberMetrics, type MetricSources } from './member-metrics.ts';
import type { SampledMetric } from './metric.ts';

/** Metrics in Prometheus' text format. */
export type MetricsText = { readonly contentType: string; readonly text: string };

/** The parts of a member that its metrics need. */
type DescribedMember = Pick<MetricSources, 'replica' | 'calls' | 'version' | 'space' | 'failures'>;

/**
 * The metrics of one member and its process. Values are read when Prometheus asks for them. Only disk operations are
 * counted here as they happen.
 */
export class MemberRegistry implements WriteMeter, CommitMeter {
  /** Created at the first read, so that an unmonitored member does not run `prom-client`. */
  #registry: Registry | null = null;
  readonly #disk = {
    logFlushes: new Histogram(fineDurationBounds),
    engineCommits: new Histogram(doublings(0.001, 14)),
  };
  #logBytes = 0;
  #peers: MetricSources['peers'] = () => [];
  #certificates: MetricSources['certificates'] = () => [];
  #checks: MetricSources['checks'] = () => new Map();
  #sources: MetricSources | null = null;

  flushed(durationMs: number): void {
    this.#disk.logFlushes.observe(durationMs / 1000);
  }

  written(bytes: number): void {
    this.#logBytes += bytes;
  }

  committed(durationMs: number): void {
    this.#disk.engineCommits.observe(durationMs / 1000);
  }

  /** Sets the source of the metrics about peers. */
  followPeers(peers: MetricSources['peers']): void {
    this.#peers = peers;
  }

  /** The connections with the peers now. */
  peers(): ReturnType<MetricSources['peers']> {
    return this.#peers();
  }

  /** Sets the source of the metrics about certificates. */
  followCertificates(certificates: MetricSources['certificates']): void {
    this.#certificates = certificates;
  }

  /** Sets the source of the metric about the checks of `quorate doctor`. */
  followChecks(checks: MetricSources['checks']): void {
    this.#checks = checks;
  }

  /** Adds the metrics of the member. Called once, when the member is complete. */
  describe(member: DescribedMember): void {
    this.#sources = {
      ...member,
      peers: () => this.#peers(),
      certificates: () => this.#certificates(),
      checks: () => this.#checks(),
      logBytes: () => this.#logBytes,
      disk: this.#disk,
    };
  }

  /** The durations of writes to the log, in seconds. */
  get logFlushes(): Histogram {
    return this.#disk.logFlushes;
  }

  async read(): Promise<MetricsText> {
    const sources = this.#sources;
    const durations = sources === null ? [] : durationMetrics.map((metric) => histogramText(metric, sources));
    const registry = sources === null ? new Registry() : (this.#registry ??= registryOf(sources));
    const parts = [await registry.metrics(), ...durations, await processRegistry().metrics()];
    return { contentType: registry.contentType, text: parts.join('\n') };
  }
}

function sampled(
  { name, kind, help, labels, read }: SampledMetric<MetricSources>,
  sources: MetricSources,
): Gauge | Counter {
  const common = { name, help, labelNames: [...labels], registers: [] };
  return kind === 'gauge'
    ? new Gauge({
        ...common,
        collect() {
          this.reset();
          for (const { labels: own, value } of read(sources)) this.set({ ...own }, value);
        },
      })
    : new Counter({
        ...common,
        collect() {
          this.reset();
          for (const { labels: own, value } of read(sources)) this.inc({ ...own }, value);
        },
      });
}

function registryOf(sources: MetricSources): Registry {
  const registry = new Registry();
  for (const metric of memberMetrics) registry.registerMetric(sampled(metric, sources));
  return registry;
}

let ofThisProcess: Registry | null = null;

/**
 * Node.js's metrics of the process, shared by all members in the process. The registry is created on first use, because
 * from then on it observes the event loop and garbage collections.
 */
function processRegistry(): Registry {
  if (ofThisProcess === null) {
    ofThisProcess = new Registry();
    collectDefaultMetrics({ register: ofThisProcess });
  }
  return ofThisProcess;
}
