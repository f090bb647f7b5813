import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { pauseColor } from './figure.ts';
import { drawPictures, imageDirectory } from './pictures.ts';
import { type Origin, type Outage, type Point, readPlotData } from './plot-data.ts';
import { readPlotOptions } from './plot-options.ts';
import { clusterSettings, fullSettings } from './settings.ts';

const origin: Origin = {
  date: '2026-05-31',
  version: '1.2.3',
  machine: { cpu: 'Some CPU', cores: 4, node: 'v26.0.0', platform: 'linux x64' },
  cluster: clusterSettings,
  isQuick: false,
};

function assertTexts(svg: string | undefined, texts: readonly string[]): void {
  for (const text of texts) assert.ok(svg?.includes(text), `the picture lacks "${text}"`);
  assert.doesNotMatch(svg ?? '', /NaN|Infinity|undefined|<script|<style/);
}

test('the committed pictures are what --draw makes of the committed data', async () => {
  const pictures = drawPictures(await readPlotData(), readPlotOptions(['--draw']).only);
  assert.equal(pictures.size, 4);
  for (const [name, svg] of pictures) {
    const committed = (await readFile(join(imageDirectory, name), 'utf8')).replaceAll('\r\n', '\n');
    assert.ok(committed === svg, `${name} differs: run npm run bench -- plots --draw`);
  }
});

test('availability shows the round with the median pause, and says if the pause did not end', () => {
  const outage = (fault: Outage['fault'], pauseMs: number, isOpen = false): Outage => ({
    system: 'etcd 3.7.4',
    fault,
    pauseMs,
    isOpen,
    writes: [5, 0, 10],
  });
  const results = [outage('kill', 900), outage('kill', 70), outage('kill', 300), outage('pause', 3000, true)];
  const availability = { ...origin, settings: fullSettings.availability, results };
  assertTexts(drawPictures({ availability }, new Set(['availability'])).get('availability.svg'), [
    'Leader killed: writes pause for 300 ms',
    'Leader hangs: writes pause for over 3,000 ms',
    'etcd 3.7.4',
    'Embedded members wait longer',
    'time since the fault (s)',
    'Quorate 1.2.3, 2026-05-31, 4 cores of Some CPU',
  ]);
});

test('the band begins at the fault and is as wide as the pause, whatever gaps come later', () => {
  const writes = [...Array<number>(60).fill(2), ...Array<number>(20).fill(0), 42];
  const results = [50, 1_000].map(
    (pauseMs): Outage => ({ system: `etcd ${pauseMs}`, fault: 'kill', pauseMs, isOpen: false, writes }),
  );
  const availability = { ...origin, settings: fullSettings.availability, results };
  const svg = drawPictures({ availability }, new Set(['availability'])).get('availability.svg') ?? '';
  const bands = svg.matchAll(
    new RegExp(`<polygon points="(\\S+) \\S+ (\\S+) [^>]*fill="${pauseColor}"`, 'g'),
  );
  const [short, long] = Array.from(bands, ([, left, right]) => ({
    left,
    width: Number(right) - Number(left),
  }));
  assert.ok(short !== undefined && long !== undefined, 'each panel has a band');
  assert.equal(short.left, long.left);
  assert.equal(Math.round(long.width / short.width), 20);
});

test('a load without any answer is drawn as a gap, and its failed requests are named', () => {
  const load = { system: 'quorate vanilla', operation: 'put', roundTripMs: 0 } as const;
  const results: Point[] = [
    { ...load, clients: 1, perSecond: 400, medianMs: 2, p99Ms: 5, succeeded: 1_000, failed: 0 },
    { ...load, clients: 256, perSecond: 0, medianMs: null, p99Ms: null, succeeded: 0, failed: 7 },
  ];
  const speed = { ...origin, isQuick: true, settings: fullSettings.speed, results };
  const pictures = drawPictures({ speed }, readPlotOptions(['--only', 'latency']).only);
  assert.deepEqual([...pictures.keys()], ['throughput.svg', 'latency.svg']);
  for (const svg of pictures.values()) {
    assertTexts(svg, [
      'Puts',
      'Linearizable gets',
      '7 of Quorate vanilla',
      'missing: Quorate vanilla',
      'Quick run',
    ]);
  }
});

test('an unknown picture and missing data are refused', () => {
  assert.throws(() => readPlotOptions(['--only', 'speed']), /--only takes availability, /);
  assert.throws(() => drawPictures({}, new Set(['speed'])), /Run without --draw/);
});
