/** `node:perf_hooks` and `node:v8`. Only a blocked loop takes time, and the heap never changes. */
import { ignore, lentClass, owned } from '../runtime/binding.ts';
import { realBinding, type Members } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';
import { hardware } from './os.ts';

interface NativeHistogram {
  record(value: number): void;
}

interface NativePerformance {
  readonly constants: Members;
  readonly milestones: Float64Array;
  readonly Histogram: new (...settings: unknown[]) => NativeHistogram;
}

const lateSamplesMax = 1_000;

/** The native `recordDelta` would read the real clock. */
function histogramClass({ machine: { clock } }: Runtime): NativePerformance['Histogram'] {
  return class Histogram extends realBinding<NativePerformance>('performance').Histogram {
    #lastUs: number | undefined;

    recordDelta = (): void => {
      const nowUs = clock.readMonoUs();
      if (this.#lastUs !== undefined) this.record(1_000 * (nowUs - this.#lastUs));
      this.#lastUs = nowUs;
    };
  };
}

/** Samples are added when the histogram is used or the loop has been blocked, so that they wake no node. */
function delayHistogram(runtime: Runtime, resolutionMs: number): object {
  const { clock } = runtime.machine;
  const native = new (lentClass(runtime, histogramClass(runtime)))(1, Number.MAX_SAFE_INTEGER, 3, 0, 0);
  let sampledUs = Infinity;
  const sampleUntil = (untilUs: number): void => {
    const samples = Math.max(0, Math.floor((untilUs - sampledUs) / (1_000 * resolutionMs)));
    for (let left = Math.min(samples, lateSamplesMax); left > 0; left -= 1) native.record(resolutionMs * 1e6);
    sampledUs += samples * 1_000 * resolutionMs;
  };
  const sampleBlock = (fromUs: number, toUs: number): void => {
    sampleUntil(fromUs);
    if (toUs - sampledUs < 1_000 * resolutionMs) return;
    native.record(1_000 * (toUs - sampledUs));
    sampledUs = toUs;
  };

  const switches = {
    start(): void {
      sampledUs = clock.monoUs;
      runtime.loop.blockListeners.add(sampleBlock);
    },
    stop(): void {
      sampledUs = Infinity;
      runtime.loop.blockListeners.delete(sampleBlock);
    },
  };
  const get = (_: object, name: string): unknown => {
    if (!runtime.machine.isBlocked) sampleUntil(clock.monoUs);
    const member: unknown = Reflect.get(switches, name) ?? Reflect.get(native, name);
    return typeof member === 'function' ? member.bind(native) : member;
  };
  return new Proxy({}, { get });
}

function performance(runtime: Runtime): object {
  const { clock } = runtime.machine;
  const { constants, milestones: real } = realBinding<NativePerformance>('performance');
  const milestones = new runtime.realm.global.Float64Array(real.length);
  milestones[constants['NODE_PERFORMANCE_MILESTONE_TIME_ORIGIN_TIMESTAMP'] as number] =
    clock.readWallUs() - clock.monoUs;
  return {
    milestones,
    now: () => clock.readMonoUs() / 1_000,
    get Histogram() {
      return lentClass(runtime, histogramClass(runtime));
    },
    createELDHistogram: (resolutionMs: number) => delayHistogram(runtime, resolutionMs),
    loopIdleTime: () => (clock.monoUs - runtime.loop.blockedUs) / 1_000,
    uvMetricsInfo: () => [0, 0, 0],
    setupObservers: ignore,
    installGarbageCollectionTracking: ignore,
    removeGarbageCollectionTracking: ignore,
    updateGarbageCollectionTracking: ignore,
  };
}

function v8(runtime: Runtime): object {
  const real = realBinding<Record<string, number> & { heapStatisticsBuffer: Float64Array }>('v8');
  const heapStatisticsBuffer = new runtime.realm.global.Float64Array(real.heapStatisticsBuffer.length);
  const figures = {
    kTotalHeapSizeIndex: hardware.heapBytes,
    kTotalPhysicalSizeIndex: hardware.heapBytes,
    kUsedHeapSizeIndex: hardware.usedHeapBytes,
    kHeapSizeLimitIndex: hardware.heapLimitBytes,
    kTotalAvailableSize: hardware.heapLimitBytes - hardware.usedHeapBytes,
    kNumberOfNativeContextsIndex: 1,
  };
  for (const [name, figure] of Object.entries(figures)) heapStatisticsBuffer[real[name]!] = figure;
  return owned(runtime, {
    heapStatisticsBuffer,
    updateHeapStatisticsBuffer: ignore,
    updateHeapCodeStatisticsBuffer: ignore,
    updateHeapSpaceStatisticsBuffer: ignore,
    cachedDataVersionTag: () => 0,
  });
}

function serdes(runtime: Runtime): object {
  const { Serializer, Deserializer } = realBinding<Record<string, new () => object>>('serdes');
  return { Serializer: lentClass(runtime, Serializer!), Deserializer: lentClass(runtime, Deserializer!) };
}

export const measureBindings: Makers = { performance, serdes, v8 };
