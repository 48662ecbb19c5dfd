/**
 * A server measures itself, and then follows the plan: it makes room, fetches, loads, and only then announces a span.
 */
import type { Value } from '../../../kernel/codec.ts';
import { compareNodeIds } from '../../../kernel/ids.ts';
import type { DeviceReading } from '../../../kernel/node/device.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { spanWeights } from '../../../ml/transformer/manifest.ts';
import type { LoadInput, MeasureInput, MeasureResult } from '../../../ml/transformer/task-inputs.ts';
import { reportAfter } from '../../device-policy/rules.ts';
import { blobsOf, fetchMissing, holdersOf, missingOf } from './fetching.ts';
import { rateMax } from './messages.ts';
import { plannedSpan } from './plans.ts';
import { includes, isSameSpan, layersOf, memoryOf, overlapOf, type Span } from './spans.ts';
import { beatsOf, type Placement, type ServerStep } from './state.ts';
import { isDoubted, serversOf } from './view.ts';
import { settingsProblem, sizeWords, spanWords } from './words.ts';

const measuredTokens = 16;

function begin(step: ServerStep, task: string, input: LoadInput | MeasureInput, span: Span | null): void {
  const key = `placement ${step.state.tasksBegun}`;
  step.set({ task: { key, startedAt: step.mono, span }, tasksBegun: step.state.tasksBegun + 1 });
  step.compute(task, key, input);
}

function load(step: ServerStep, span: Span | null): void {
  const { manifest, cacheTokens } = step.state.setup;
  begin(step, 'inference/load', { span: spanWeights(manifest, span?.from ?? 0, span?.to ?? 0), cacheTokens }, span);
}

function serve(step: ServerStep, span: Span | null): void {
  if (isSameSpan(span, step.state.serving)) return;
  const { costs } = step.state.setup;
  step.set({ serving: span });
  step.observe('layers-served', {
    from: span?.from ?? 0,
    to: span?.to ?? 0,
    layers: costs.count,
    memoryBytes: memoryOf(costs, span),
  });
}

function lowerMemory(step: ServerStep, bytes: number): void {
  step.set({ memoryBytes: Math.min(step.state.memoryBytes, bytes) });
  if (memoryOf(step.state.setup.costs, step.state.serving) <= step.state.memoryBytes) return;
  serve(step, null);
  if (step.state.task === null) load(step, null);
}

export function readDevice(step: ServerStep, reading: DeviceReading): void {
  const {
    setup: { options, costs, self, devicePolicy },
    device,
  } = step.state;
  const words = step.state.reading === null ? settingsProblem(options, costs, self, reading.memoryBytes) : null;
  if (words !== null) step.observe('layers-misconfigured', { server: self, words });
  step.set({ reading, device: reportAfter(device, reading, devicePolicy) });
  lowerMemory(step, reading.memoryBytes ?? Infinity);
}

export function finishTask(step: ServerStep, result: Value): void {
  const { task, isWarm, flopsPerSecond, memoryBytes, setup } = step.state;
  step.set({ task: null, isWarm: true });
  if (flopsPerSecond !== null) {
    if (memoryOf(setup.costs, task!.span) <= memoryBytes) serve(step, task!.span);
  } else if (isWarm) {
    const rate = (1e6 * (result as MeasureResult).flops) / Math.max(1, step.mono - task!.startedAt);
    step.set({ flopsPerSecond: Math.min(rateMax, Math.max(1, Math.round(rate))) });
  }
}

/** A server that cannot load a span offers half of that span's memory from then on, so it fails only a few times. */
export function failTask(step: ServerStep, reason: string): void {
  const {
    task,
    flopsPerSecond,
    beats,
    setup: { self, costs },
  } = step.state;
  step.set({ task: null, restsUntil: reason === deviceFailed ? beats + 1 : 0 });
  if (reason === deviceFailed) return;
  const neededBytes = memoryOf(costs, task!.span);
  const what = flopsPerSecond === null ? 'one block' : `${spanWords(task!.span)} (${sizeWords(neededBytes)})`;
  step.set({ flopsPerSecond: flopsPerSecond ?? 1 });
  lowerMemory(step, Math.floor(neededBytes / 2));
  const words = `${self} could not load ${what}: ${reason}. It now offers ${sizeWords(step.state.memoryBytes)} of memory`;
  step.observe('layers-not-loaded', { server: self, words });
}

/**
 * Whether the server may stop serving all layers but `kept`. Each needs another holder that stays, or that comes later
 * in id order and so will wait in its turn. If the model has a hole anyway, or the wait is over, it is enough that the
 * weights survive at a source.
 */
function mayLeave(state: Placement, kept: Span | null): boolean {
  const {
    setup: { self, costs, options, hasAllWeights },
    view,
    serving,
    plan,
    beats,
    lateSince,
  } = state;
  const others = serversOf(view).filter((server) => !isDoubted(state, server, view[server]!.offer));
  const holders = (layer: number): string[] => others.filter((server) => includes(view[server]!.offer.serving, layer));
  const isHandedOver = (layer: number): boolean =>
    holders(layer).some((server) => includes(plannedSpan(plan, server), layer) || compareNodeIds(server, self) > 0);
  if (layersOf(serving).every((layer) => includes(kept, layer) || isHandedOver(layer))) return true;
  const hasHole = layersOf({ from: 0, to: costs.count }).some(
    (layer) => !includes(serving, layer) && holders(layer).length === 0,
  );
  const hasWaited = beats - (lateSince[self] ?? beats) > beatsOf(state, options.handOverWithin);
  return (hasHole || hasWaited) && (hasAllWeights || Object.values(view).some(({ offer }) => offer.hasAllWeights));
}

export function dropSparePieces(step: ServerStep): void {
  const { setup, serving, pieces, plan, task } = step.state;
  if (setup.hasAllWeights) return;
  const kept = [serving, task?.span ?? null, plannedSpan(plan, setup.self)]
    .flatMap((span) => blobsOf(step.state, span))
    .filter(({ blob }) => blob in pieces);
  step.set({ pieces: Object.fromEntries(kept.map((piece) => [piece.blob, piece])) });
}

/**
 * Takes the next step towards the planned span. The old span is served until the new one is loaded, if memory holds
 * both.
 */
export function followPlan(step: ServerStep): void {
  const {
    setup: {
      self,
      costs,
      manifest: { shape, precision },
    },
    task,
    plan,
    serving,
    memoryBytes,
    beats,
    restsUntil,
  } = step.state;
  if (task !== null || beats < restsUntil) return;
  if (step.state.flopsPerSecond === null) {
    return begin(step, 'inference/measure', { shape, precision, tokens: step.state.isWarm ? measuredTokens : 1 }, null);
  }
  const aim = plannedSpan(plan, self);
  if (isSameSpan(aim, serving)) return;
  const kept = overlapOf(serving, aim);
  const missing = missingOf(step.state, aim);
  const hasRoom = memoryOf(costs, serving) + memoryOf(costs, aim) - memoryOf(costs, kept) <= memoryBytes;
  if (hasRoom && missing.length > 0) return fetchMissing(step, missing);
  if (missing.some((piece) => holdersOf(step.state, piece).length === 0) || !mayLeave(step.state, kept)) return;
  // Others must hear at once that it leaves, or they might count on it while it loads.
  serve(step, kept);
  load(step, missing.length === 0 ? aim : kept);
}
