/** Zoom, axis and addresses of the explorer's page, and the differences and edits of its panels. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { faultTint } from '../../page/diagram/paint-axis.ts';
import { layOutRows, nodeNear } from '../../page/diagram/rows.ts';
import {
  axisMarks,
  clampView,
  durationWords,
  momentWords,
  revealing,
  rangeWords,
  zoomView,
} from '../../page/diagram/time-scale.ts';
import { branchRequest, type EditFields } from '../../page/dialogs/edits.ts';
import { compareValues, countChanges } from '../../page/inspector/differences.ts';
import { leafText } from '../../page/inspector/values.ts';
import { readPlace, writePlace } from '../../page/state/address.ts';
import { traceWindow } from '../../page/trace/trace-window.ts';
import { colourOf } from '../../src/report/theme.ts';
import { contrastOf } from '../report/contrast.ts';
import { syntheticEvents, syntheticSummary } from './synthetic-run.ts';

describe('the stretch of time', () => {
  const end = 10_000_000;

  it('never leaves the run, however far somebody drags', async () => {
    const [begins, lengths] = [
      fc.double({ min: -1e8, max: 1e8, noNaN: true }),
      fc.double({ min: 1, max: 1e8, noNaN: true }),
    ];
    await fc.assert(
      fc.property(begins, lengths, (from, span) => {
        const view = clampView({ from, to: from + span }, end);
        expect(view.to - view.from).toBeGreaterThan(0);
        expect(view.from).toBeGreaterThanOrEqual(-end * 0.021);
        expect(view.to).toBeLessThanOrEqual(end * 1.021);
      }),
    );
  });

  it('keeps the moment under the pointer where it is', () => {
    expect(zoomView({ from: 0, to: 100 }, 0.5, 20)).toEqual({ from: 10, to: 60 });
  });

  it('moves only as far as an event asks for', () => {
    const view = { from: 0, to: 100 };
    expect(revealing(view, 50)).toBe(view);
    expect(revealing(view, 400)).toEqual({ from: 350, to: 450 });
  });

  it('has round marks, and words that suit them', () => {
    const { step, marks } = axisMarks({ from: 340_100_000, to: 342_600_000 }, 300_000);
    expect(marks.map((mark) => momentWords(mark, step))).toEqual([
      '340.5 s',
      '341.0 s',
      '341.5 s',
      '342.0 s',
      '342.5 s',
    ]);
    expect([340, 12_400, 3_200_000].map(durationWords)).toEqual(['340 µs', '12.4 ms', '3.2 s']);
    expect(rangeWords(1_000_000, 2_000_000)).toBe('1.00 – 2.00 s');
  });
});

it.each(['light', 'dark'] as const)('the words of a fault can be read on its band in %s', (theme) => {
  const [word, ground] = [colourOf('bad', theme), colourOf('ground', theme)];
  const mixed = [1, 3, 5].map((at) => {
    const [over, under] = [word, ground].map((colour) => Number.parseInt(colour.slice(at, at + 2), 16)) as [
      number,
      number,
    ];
    return Math.round(over * faultTint + under * (1 - faultTint));
  });
  expect(contrastOf(word, `rgb(${mixed.join(', ')})`)).toBeGreaterThanOrEqual(4.5);
});

it('each node has a line of its own, and lines of hidden roles leave no gap', () => {
  const { nodes } = syntheticSummary(10, 10);
  const all = layOutRows(nodes, new Set(), 600);
  const workers = layOutRows(nodes, new Set(['leader']), 600);
  expect(all.nodes).toHaveLength(50);
  expect(nodeNear(all, all.y[17]!)).toBe(17);
  expect(workers.y[0]).toBeNaN();
  expect(workers.y[5]).toBeLessThan(all.y[5]!);
});

it('an address shows what it was written for', async () => {
  const places = fc.record({
    run: fc.string({ minLength: 1 }),
    event: fc.nat(),
    isBeside: fc.boolean(),
    beside: fc.string({ minLength: 1 }),
    view: fc.record({ from: fc.nat(1_000), to: fc.integer({ min: 1_001, max: 1e12 }) }),
  });
  await fc.assert(
    fc.property(places, (place) => {
      expect(readPlace(writePlace(place))).toEqual(place);
    }),
  );
});

it.each(['#event=-1', '#event=x&time=5-3', '#time=1', '#%%%'])('of the address %s nothing is believed', (hash) => {
  expect(readPlace(hash)).toEqual({});
});

describe('the difference of two states', () => {
  it('names what changed and counts the rest', () => {
    const change = compareValues(
      '',
      { round: 3, seen: [1, 2], peers: { a: 1 } },
      { round: 4, seen: [1, 2, 3], peers: { a: 1 } },
    )!;
    expect(change.inside.map(({ key, unchanged }) => [key, unchanged])).toEqual([
      ['round', 0],
      ['seen', 2],
    ]);
    expect(change.unchanged).toBe(1);
    expect(countChanges(change)).toBe(2);
    expect(compareValues('', { a: [1, { b: null }] }, { a: [1, { b: null }] })).toBeUndefined();
  });

  it('shows bytes by their beginning and length', () => {
    expect(leafText({ $bytes: 'ab'.repeat(100) })).toBe('0xabababababababababababab… (100 bytes)');
    expect(leafText({ $number: 'NaN' })).toBe('NaN');
  });
});

describe('a branch', () => {
  const { columns } = syntheticEvents(500);
  const window = traceWindow(columns, 0, columns.atUs[499]!);
  const fields: EditFields = {
    kind: 'drop',
    node: 'b',
    from: 'a',
    to: 'b',
    delayMs: 1.5,
    harm: 'kill',
    forMs: undefined,
    salt: 7,
  };

  it('keeps everything up to a message that it changes, without the message', () => {
    expect(branchRequest(window, 400, fields)).toEqual({ event: 398, edits: [{ kind: 'drop', event: 400 }] });
    expect(branchRequest(window, 400, { ...fields, kind: 'delay' }).edits).toEqual([
      { kind: 'delay', event: 400, delayUs: 1_500 },
    ]);
  });

  it('begins behind the event where something else changes', () => {
    const harmed = (part: Partial<EditFields>) => branchRequest(window, 400, { ...fields, kind: 'harm', ...part });
    expect(harmed({})).toEqual({ event: 400, edits: [{ kind: 'kill', node: 'b' }] });
    expect(harmed({ harm: 'power off', forMs: 2 }).edits).toEqual([
      { kind: 'power off', node: 'b', restartAfterUs: 2_000 },
    ]);
    expect(harmed({ harm: 'pause', forMs: 2 }).edits).toEqual([{ kind: 'pause', node: 'b', forUs: 2_000 }]);
    expect(harmed({ harm: 'cut' }).edits).toEqual([{ kind: 'cut', nodes: ['b'] }]);
    expect(branchRequest(window, 400, { ...fields, kind: 'reseed' }).edits).toEqual([{ kind: 'reseed', salt: 7 }]);
  });
});
