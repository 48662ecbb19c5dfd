/** What the report and the explorer's tab make of observations, hostile ones included. */
import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { inferenceReport } from '../../../src/actors/inference/shown/report.ts';
import { inferenceView } from '../../../src/actors/inference/shown/view.ts';
import { ShownReplay } from '../../../src/explorer/view-api.ts';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import { alignedLines } from '../../../src/kernel/text/aligned-lines.ts';
import { isPrintable } from '../../../src/kernel/text/plain-words.ts';
import { inferenceRecords } from '../../../src/protocols/inference/observations.ts';
import { DeviceReadings } from '../../../src/report/run-tables/device-readings.ts';
import { recordsOf } from '../../../src/report/table.ts';

type Told = readonly [seconds: number, node: string, kind: string, data: ValueMap];

const [client, first, second] = ['inference-client-00', 'layer-server-00', 'layer-server-01'];
const whole = { from: 0, to: 4 };

function shown(told: readonly Told[]) {
  const [view, report, devices] = [inferenceView.read(new Set()), inferenceReport.read(), new DeviceReadings()];
  for (const [sequence, [seconds, node, kind, data]] of told.entries()) {
    for (const reader of [view, report, devices]) {
      reader.observation({ at: seconds * 1_000_000, node, kind, data, sequence });
    }
  }
  return { replay: view.page('streams')!.replay!, view, tables: report.tables(), devices };
}

const story: readonly Told[] = [
  [0, first, 'layers-served', { ...whole, layers: 4 }],
  [0, second, 'layers-served', { ...whole, layers: 4 }],
  [0, first, 'world-device-read', { batteryPercent: 50, celsius: 30, isThrottled: false }],
  [1, client, 'inference-begun', { request: 'a', prompt: 'Say', promptTokens: 1 }],
  [1, client, 'inference-begun', { request: 'b', prompt: null, promptTokens: 7 }],
  [1, client, 'inference-assigned', { request: 'a', server: first, duty: 'worker', ...whole }],
  [2, client, 'inference-token', { request: 'a', index: 0 }],
  [3, first, 'world-device-read', { batteryPercent: 0, celsius: 45, isThrottled: true }],
  [3, first, 'world-battery-emptied', {}],
  [3, first, 'world-killed', {}],
  [4, client, 'inference-replaced', { request: 'a', server: first, reason: 'linkDown', ...whole }],
  [4, client, 'inference-assigned', { request: 'a', server: second, duty: 'worker', ...whole }],
  [4, client, 'inference-assigned', { request: 'b', server: second, duty: 'worker', ...whole }],
  [5, client, 'inference-token', { request: 'a', index: 1 }],
  [5, client, 'inference-token', { request: 'b', index: 0 }],
  [6, client, 'inference-text', { request: 'a', index: 0, texts: [' \u001B[2Jone\n', '\u202Etwo'] }],
  [6, client, 'inference-ended', { request: 'a', end: 'length' }],
  [7, client, 'inference-ended', { request: 'b', end: 'noRoute', words: 'no server has layer 2' }],
];

it('shows a token from its release on, marks the first after a replacement, and shows no words of a private request', () => {
  const [open, hidden] = shown(story).replay.texts.items;
  expect(open!.pieces.map(({ at, note }) => [at, note])).toEqual([
    [2e6, undefined],
    [5e6, `${first} replaced`],
  ]);
  expect(open!.states.map(({ text }) => text)).toEqual([
    'waiting',
    'streaming',
    `${first} replaced`,
    'streaming',
    'complete',
  ]);
  expect([hidden!.pieces.map(({ text }) => text), hidden!.states.at(-1)!.text]).toEqual([['▪'], 'failed']);
});

it('ends the bars of a server when it stops, and a shared one with its last request', () => {
  const { rows } = shown(story).replay.map;
  expect(rows.map(({ bars }) => bars.map(({ text, at, untilUs }) => [text, at, untilUs]))).toEqual([
    [
      ['holds', 0, 3e6],
      ['computes', 1e6, 3e6],
    ],
    [
      ['holds', 0, null],
      ['computes', 4e6, 7e6],
    ],
  ]);
  expect(rows[0]!.values.map((changes) => changes.at(-1)!.text)).toEqual(['battery empty', '0 %', '45 °C, slowed']);
});

it.each<[string, ValueMap, string[], string]>([
  ['inference-deferred', {}, [], 'waiting'],
  ['inference-split', { ...whole, cuts: [2] }, [], 'streaming'],
  ['inference-assigned', { ...whole, server: second, duty: 'worker' }, ['computes'], 'streaming'],
])('shows no duty that %s has ended', (kind, data, duties, state) => {
  const { map, texts } = shown([
    ...story.filter(([seconds]) => seconds <= 2),
    [2, client, 'inference-assigned', { request: 'a', server: second, duty: 'checker', ...whole }],
    [3, client, kind, { request: 'a', ...data }],
  ]).replay;
  const lasting = map.rows
    .flatMap(({ bars }) => bars)
    .filter(({ text, untilUs }) => text !== 'holds' && untilUs === null);
  expect([lasting.map(({ text }) => text), texts.items[0]!.states.at(-1)!.text]).toEqual([duties, state]);
});

it('reports the text without control characters, the pace, and the readings of devices', () => {
  const { tables, devices } = shown(story);
  expect(tables['texts']!.rows).toEqual([
    ['request 1', '[Say] \uFFFD[2Jone↵\uFFFDtwo'],
    ['request 2', 'private: 1 token'],
  ]);
  expect(recordsOf(tables['requests']!)[0]).toMatchObject({
    first_token_s: 1,
    longest_pause_s: 3,
    tokens_per_s: 0.5,
    replaced: 1,
  });
  expect(recordsOf(tables['tokens-by-time']!).flatMap(({ incident }) => incident ?? [])).toEqual([
    'battery empty',
    'replaced',
    'failed',
  ]);
  expect(devices.table('batteryPercent', 7e6).rows).toEqual([
    [0, first, 50],
    [3, first, 0],
    [7, first, 0],
  ]);
});

it('reports a misconfigured server, and the client, the whole reason and the last refusal of a failed request', () => {
  const words = 'the model needs more memory. '.repeat(10);
  const { tables } = shown([
    [0, first, 'layers-misconfigured', { server: first, words: 'it promises 500 GiB' }],
    ...story.slice(0, -1),
    [7, client, 'inference-replaced', { request: 'b', server: second, reason: 'noCredit', ...whole }],
    [7, client, 'inference-ended', { request: 'b', end: 'noRoute', words }],
  ]);
  expect(tables['problems']!.rows).toEqual([
    [first, 'layers-misconfigured: it promises 500 GiB'],
    [client, `request 2 failed: ${words} (last refusal: noCredit)`],
  ]);
});

it('makes a valid map and printable tables of any observations', async () => {
  const value = fc.oneof(
    fc.constantFrom('a', first, null, true),
    fc.nat(9),
    fc.double(),
    fc.string({ unit: 'binary-ascii' }),
  );
  const fields = [
    'server',
    'from',
    'to',
    'layers',
    'prompt',
    'reason',
    'end',
    'words',
    'index',
    'batteryPercent',
    'celsius',
  ];
  const data = fc.record({
    request: fc.constant('a'),
    texts: fc.array(value),
    ...Object.fromEntries(fields.map((name) => [name, value])),
  });
  const kind = fc.constantFrom(...Object.keys(inferenceRecords), ...story.map((told) => told[2]));
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.constant(8), fc.constantFrom(client, first), kind, data)), (more) => {
      const {
        replay: { map },
        view,
        tables,
      } = shown([...story, ...more]);
      expect(Schema.is(ShownReplay.fields.map)({ ...map, from: 0, step: 1, total: 1 })).toBe(true);
      expect(map.rows.flatMap(({ bars }) => bars).every(({ from, to }) => from < to && to <= map.places.length)).toBe(
        true,
      );
      expect(view.page('requests')).toBeDefined();
      expect(
        Object.values(tables)
          .flatMap(alignedLines)
          .filter((line) => !isPrintable(line)),
      ).toEqual([]);
    }),
  );
});
