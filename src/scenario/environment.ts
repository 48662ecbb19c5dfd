/**
 * The environment keys of a scenario: `network`, `device`, `disk`, `clock` and `start`.
 *
 * This file has their schemas, and converts between their written form and a resolved environment, in both directions.
 * A key that is left out has the value of its profile or default below.
 */
import * as Schema from 'effect/Schema';
import {
  BitsPerSecond,
  DurationUs,
  FlopsPerSecond,
  Ppm,
  Share,
  SizeBytes,
  described,
} from '../authoring/protocols/schemas/quantities.ts';
import { checkDrift, checkSpan, networkSpanUsMax } from '../faults/bounds.ts';
import type { Latency, NetworkEnvironment, Environment } from '../faults/environment.ts';
import { limits } from '../kernel/limits.ts';
import type { KeyPath } from './problems.ts';

const optional = Schema.optionalKey;

/** Sigma of a log-normal factor: at 3 it is 20 times the median, or a twentieth, for a third of all draws. */
const Sigma = Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 3 })).annotate({
  description: 'Standard deviation of the logarithm.',
});

export const LatencyWords = Schema.Union([
  DurationUs,
  Schema.Struct({
    constant: described(optional(DurationUs), 'The same latency for every frame.'),
    uniform: described(
      optional(
        Schema.Struct({ min: described(DurationUs, 'Lower bound.'), max: described(DurationUs, 'Upper bound.') }),
      ),
      'A uniform distribution.',
    ),
    exponential: described(
      optional(
        Schema.Struct({
          mean: described(DurationUs, 'Mean latency, including the minimum.'),
          min: described(optional(DurationUs), 'Minimum latency; 0 by default.'),
        }),
      ),
      'An exponential distribution.',
    ),
    logNormal: described(
      optional(Schema.Struct({ median: described(DurationUs, 'Median latency.'), sigma: Sigma })),
      'A log-normal distribution.',
    ),
    regions: optional(
      Schema.Struct({
        names: described(Schema.Array(Schema.String), 'Names of the regions.'),
        median: described(
          Schema.Array(Schema.Array(DurationUs)),
          'Median latencies: row i, column j is from region i to region j.',
        ),
        sigma: Sigma,
      }).annotate({ description: 'Log-normal latency by pair of regions. The seed assigns nodes to regions.' }),
    ),
  }),
]).annotate({
  description: 'One-way latency: a duration, or one of constant, uniform, exponential, logNormal, regions.',
});

const NetworkWords = Schema.Struct({
  profile: optional(
    Schema.Literals(['wan', 'lan', 'bluetooth']).annotate({
      description: 'Supplies the defaults of the other keys; wan by default.',
    }),
  ),
  latency: optional(LatencyWords),
  loss: described(optional(Share), 'Probability that a transmission is lost. Streams retransmit it; datagrams do not.'),
  bandwidth: described(optional(BitsPerSecond), 'Bandwidth into and out of each node, and between each pair.'),
  duplicate: described(optional(Share), 'Probability that a datagram arrives twice.'),
  reorder: described(optional(Share), 'Probability that a datagram is delayed, so that later ones overtake it.'),
  corrupt: described(optional(Share), 'Probability that a datagram is corrupted.'),
  mtu: described(optional(SizeBytes), 'Maximum size of a datagram.'),
  retransmit: described(
    optional(DurationUs),
    'First retransmission time-out of a stream; it doubles with each attempt.',
  ),
  stallLimit: described(optional(DurationUs), 'A stream that cannot deliver for this long breaks.'),
  keepAlive: described(optional(DurationUs), 'Silence after which a node declares a connection down.'),
  dialTimeout: described(optional(DurationUs), 'Time limit for opening a connection.'),
  assumeSlow: described(
    optional(Schema.Boolean),
    'Whether default time-outs also allow for 100 kbit/s and 600ms. By default they do for sites and deployed nodes.',
  ),
  keepTimeouts: described(
    optional(Schema.Array(Schema.String)),
    'The time-outs that are not raised for a slow line; by default those that the file states.',
  ),
  guarded: described(
    optional(Schema.Boolean),
    'Whether simulated nodes meet a `flood` with their abuse controls; true by default.',
  ),
});

/** The words' schemas, by their keys in the file. */
export const environmentWords = {
  network: optional(NetworkWords.annotate({ description: 'Links between nodes.' })),
  device: optional(
    Schema.Struct({
      speed: described(optional(FlopsPerSecond), 'Median speed of a node.'),
      spread: described(optional(Sigma), 'Variation of speed between nodes: the sigma of a log-normal factor.'),
      service: described(optional(DurationUs), 'Time that a node needs to handle one input.'),
    }).annotate({ description: 'How fast nodes compute.' }),
  ),
  disk: optional(
    Schema.Struct({
      save: described(optional(DurationUs), 'Time until a save is acknowledged.'),
      size: described(
        optional(SizeBytes),
        'Capacity of each disk. At 1 GiB, it grows to hold 16 of the largest model or data set.',
      ),
    }).annotate({ description: 'How fast and large disks are.' }),
  ),
  clock: optional(
    Schema.Struct({
      skew: described(optional(DurationUs), 'Maximum initial offset of a wall clock, in either direction.'),
      drift: described(optional(Ppm), 'Maximum rate error, in either direction.'),
    }).annotate({ description: 'How far clocks are wrong.' }),
  ),
  start: optional(
    Schema.Struct({
      stagger: described(optional(DurationUs), 'Time between the starts of two nodes, in id order.'),
    }).annotate({ description: 'When nodes start.' }),
  ),
};

const EnvironmentStruct = Schema.Struct(environmentWords);
export type DecodedEnvironment = typeof EnvironmentStruct.Type;
type LatencyForm = typeof LatencyWords.Type;

const everyNetwork = {
  loss: 0,
  duplicate: 0,
  reorder: 0,
  corrupt: 0,
  mtuBytes: 1_200,
  retransmitUs: 200_000,
  stallLimitUs: 10_000_000,
  keepAliveUs: 5_000_000,
  dialTimeoutUs: 5_000_000,
} as const;

/**
 * A wide-area network has log-normal latency, a local one a short constant latency. Bluetooth is one hop of a `radio`.
 */
const profiles: Readonly<Record<'wan' | 'lan' | 'bluetooth', NetworkEnvironment>> = {
  wan: {
    ...everyNetwork,
    latency: { kind: 'logNormal', medianUs: 40_000, sigma: 0.4 },
    bandwidthBitsPerSecond: 100_000_000,
  },
  lan: {
    ...everyNetwork,
    latency: { kind: 'constant', valueUs: 500 },
    bandwidthBitsPerSecond: 1_000_000_000,
  },
  bluetooth: {
    ...everyNetwork,
    latency: { kind: 'uniform', minUs: 19_000, maxUs: 33_000 },
    bandwidthBitsPerSecond: 1_000_000,
    mtuBytes: 640,
  },
};

type Report = (path: KeyPath, message: string) => void;

/** The environment that the words mean; contradictions are reported under their keys. */
export function resolveEnvironment(words: DecodedEnvironment, report: Report): Environment {
  const network = words.network ?? {};
  const standard = profiles[network.profile ?? 'wan'];
  if (network.bandwidth === 0) report(['network', 'bandwidth'], 'a bandwidth must be greater than 0');
  if (words.device?.speed === 0) report(['device', 'speed'], 'a speed must be greater than 0');
  checkDrift(words.clock?.drift, ['clock', 'drift'], report);
  for (const key of ['retransmit', 'stallLimit', 'keepAlive', 'dialTimeout'] as const) {
    checkSpan(network[key], networkSpanUsMax, ['network', key], report);
  }
  checkSpan(words.device?.service, networkSpanUsMax, ['device', 'service'], report);
  checkSpan(words.disk?.save, networkSpanUsMax, ['disk', 'save'], report);
  if (network.retransmit === 0) report(['network', 'retransmit'], 'the retransmission timeout must be longer than 0us');
  return {
    network: {
      latency:
        network.latency === undefined
          ? standard.latency
          : resolveLatency(network.latency, ['network', 'latency'], report),
      loss: network.loss ?? standard.loss,
      bandwidthBitsPerSecond: network.bandwidth ?? standard.bandwidthBitsPerSecond,
      duplicate: network.duplicate ?? standard.duplicate,
      reorder: network.reorder ?? standard.reorder,
      corrupt: network.corrupt ?? standard.corrupt,
      mtuBytes: network.mtu ?? standard.mtuBytes,
      retransmitUs: network.retransmit ?? standard.retransmitUs,
      stallLimitUs: network.stallLimit ?? standard.stallLimitUs,
      keepAliveUs: network.keepAlive ?? standard.keepAliveUs,
      dialTimeoutUs: network.dialTimeout ?? standard.dialTimeoutUs,
      ...(network.guarded === undefined ? {} : { isGuarded: network.guarded }),
    },
    device: {
      flopsPerSecond: words.device?.speed ?? 1_000_000_000,
      sigma: words.device?.spread ?? 0.3,
      serviceUs: words.device?.service ?? 20,
    },
    disk: { saveUs: words.disk?.save ?? 2_000, bytesMax: words.disk?.size ?? limits.diskBytesMax },
    clock: { skewMaxUs: words.clock?.skew ?? 0, driftMaxPpm: Math.abs(words.clock?.drift ?? 0) },
    startStaggerUs: words.start?.stagger ?? 1_000,
  };
}

/** The longest span that the words of a latency name. */
function longestSpan(words: LatencyForm): number {
  if (typeof words === 'number') return words;
  const { constant = 0, uniform, exponential, logNormal, regions } = words;
  const single = [
    constant,
    uniform?.min ?? 0,
    uniform?.max ?? 0,
    exponential?.mean ?? 0,
    exponential?.min ?? 0,
    logNormal?.median ?? 0,
  ];
  // A table may be large, so it is not spread into arguments.
  return (regions?.median.flat() ?? []).reduce((longest, us) => Math.max(longest, us), Math.max(...single));
}

export function resolveLatency(words: LatencyForm, path: KeyPath, report: Report): Latency {
  checkSpan(longestSpan(words), networkSpanUsMax, path, report);
  if (typeof words === 'number') return { kind: 'constant', valueUs: words };
  const { constant, uniform, exponential, logNormal, regions } = words;
  if (Object.keys(words).length !== 1) {
    report(path, 'expected exactly one of constant, uniform, exponential, logNormal, regions');
  }
  if (uniform !== undefined) {
    if (uniform.min > uniform.max) report([...path, 'uniform'], 'min is larger than max');
    return { kind: 'uniform', minUs: uniform.min, maxUs: uniform.max };
  }
  if (exponential !== undefined) return { kind: 'exponential', meanUs: exponential.mean, minUs: exponential.min ?? 0 };
  if (logNormal !== undefined) return { kind: 'logNormal', medianUs: logNormal.median, sigma: logNormal.sigma };
  if (regions !== undefined) {
    const { names, median, sigma } = regions;
    const size = names.length;
    const square = size > 0 && median.length === size && median.every((row) => row.length === size);
    if (!square) {
      report(
        [...path, 'regions', 'median'],
        `expected ${size} rows of ${size} durations, one for each pair of regions`,
      );
    }
    if (new Set(names).size < names.length) report([...path, 'regions', 'names'], 'names a region twice');
    return { kind: 'regions', regions: names, medianUs: median, sigma };
  }
  return { kind: 'constant', valueUs: constant ?? 0 };
}

/** The words of an environment, every key written out. */
export function environmentWordsOf({ network, device, disk, clock, startStaggerUs }: Environment): DecodedEnvironment {
  return {
    network: {
      latency: latencyWordsOf(network.latency),
      loss: network.loss,
      bandwidth: network.bandwidthBitsPerSecond,
      duplicate: network.duplicate,
      reorder: network.reorder,
      corrupt: network.corrupt,
      mtu: network.mtuBytes,
      retransmit: network.retransmitUs,
      stallLimit: network.stallLimitUs,
      keepAlive: network.keepAliveUs,
      dialTimeout: network.dialTimeoutUs,
      ...(network.isGuarded === undefined ? {} : { guarded: network.isGuarded }),
    },
    device: { speed: device.flopsPerSecond, spread: device.sigma, service: device.serviceUs },
    disk: { save: disk.saveUs, size: disk.bytesMax },
    clock: { skew: clock.skewMaxUs, drift: clock.driftMaxPpm },
    start: { stagger: startStaggerUs },
  };
}

/** A latency in the form that a scenario file has. */
export function latencyWordsOf(latency: Latency): LatencyForm {
  switch (latency.kind) {
    case 'constant':
      return { constant: latency.valueUs };
    case 'uniform':
      return { uniform: { min: latency.minUs, max: latency.maxUs } };
    case 'exponential':
      return { exponential: { mean: latency.meanUs, min: latency.minUs } };
    case 'logNormal':
      return { logNormal: { median: latency.medianUs, sigma: latency.sigma } };
    case 'regions':
      return { regions: { names: latency.regions, median: latency.medianUs, sigma: latency.sigma } };
  }
}
