/** The scenario key `radio`: its schema, and the conversions between the key and a `RadioEnvironment`. */
import * as Schema from 'effect/Schema';
import { radioUseOf } from '../../authoring/actors/define.ts';
import type { ProtocolDefinition } from '../../authoring/protocols/define.ts';
import { between, listOf, numberBetween } from '../../authoring/protocols/message-definitions.ts';
import {
  BitsPerSecond,
  described,
  DurationUs,
  Share,
  switchable,
  withDefault,
} from '../../authoring/protocols/schemas/quantities.ts';
import { valueAtPath } from '../../authoring/protocols/sections/idle-keys.ts';
import type { RadioEnvironment } from '../../faults/environment.ts';
import { LatencyWords, latencyWordsOf, resolveLatency } from '../environment.ts';
import type { KeyPath } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';

const Meters = numberBetween(0, 1_000_000);
const Speed = numberBetween(0.01, 1_000);
const Amount = numberBetween(0, 1_000_000_000);
const spanUsMax = 24 * 3_600_000_000;

const Place = Schema.Struct({
  x: described(Meters, 'Metres from the left edge.'),
  y: described(Meters, 'Metres from the lower edge.'),
  radius: described(Meters, 'Radius of the crowd in metres.'),
});

const Walk = Schema.Struct({
  share: described(withDefault(Share, '100%'), 'Share of the devices that walk; the others stay where they start.'),
  pause: described(withDefault(DurationUs, '1m'), 'Mean of the exponential wait before each walk.'),
  slowest: described(withDefault(Speed, 0.8), 'Least speed of a walk, in metres a second.'),
  fastest: described(withDefault(Speed, 1.6), 'Greatest speed of a walk, in metres a second.'),
});

const Battery = Schema.Struct({
  least: described(withDefault(Amount, 4_000), 'Least charge at the start, in joules. Charges are uniform.'),
  most: described(withDefault(Amount, 40_000), 'Greatest charge at the start, in joules.'),
  idle: described(withDefault(Amount, 0.05), 'Watts that a running device draws.'),
  scan: described(withDefault(Amount, 0.1), 'Further watts while it scans.'),
  send: described(withDefault(Amount, 0.000_004), 'Joules for each byte sent.'),
  receive: described(withDefault(Amount, 0.000_003), 'Joules for each byte received.'),
});

export const radioWords = Schema.Struct({
  width: described(withDefault(Meters, 100), 'Width of the area in metres.'),
  height: described(withDefault(Meters, 100), 'Height of the area in metres.'),
  range: described(withDefault(numberBetween(1, 1_000_000), 30), 'Greatest length of a link in metres.'),
  places: described(
    withDefault(listOf(Place, 1_000), []),
    'Where crowds gather. Without places, devices start and walk anywhere.',
  ),
  strays: described(
    withDefault(Share, '0%'),
    'Share of the starting points and goals that lie anywhere, and not at a place.',
  ),
  walk: described(Schema.optionalKey(switchable(Walk)), 'How devices move; they stand still when it is left out.'),
  links: described(withDefault(between(1, 64), 8), 'Most links of a device.'),
  opens: described(
    withDefault(between(1, 64), 3),
    'How many of its links a device opens itself; others open the rest.',
  ),
  scanFor: described(withDefault(DurationUs, '5s'), 'How long a device scans. It opens links only then, one a step.'),
  restFor: described(withDefault(DurationUs, '10s'), 'Time between two scans.'),
  step: described(withDefault(DurationUs, '1s'), 'How often positions, links and batteries are updated.'),
  latency: described(
    Schema.optionalKey(LatencyWords),
    'Latency of a link, in the forms of `network.latency`, which is the default.',
  ),
  loss: described(Schema.optionalKey(Share), 'Probability that a datagram is lost; `network.loss` by default.'),
  bandwidth: described(
    Schema.optionalKey(BitsPerSecond),
    'Bandwidth into and out of each device; `network.bandwidth` by default.',
  ),
  battery: described(
    Schema.optionalKey(switchable(Battery)),
    'Batteries; an empty one stops its machine. Power is unlimited when it is left out.',
  ),
}).annotate({
  description:
    'A short-range radio: datagrams cross only the links between devices in range. With `machines` or `carry`, only phones are such devices. Simulator only.',
});

export type DecodedRadio = typeof radioWords.Type;

export function resolveRadio(words: DecodedRadio, report: (path: KeyPath, message: string) => void): RadioEnvironment {
  const { width, height, places, walk, battery, step, scanFor, restFor } = words;
  if (step < 1_000) report(['step'], 'must be at least 1ms');
  if (scanFor < step) report(['scanFor'], 'must be at least one step, or a device may never scan');
  if (Math.max(scanFor, restFor, walk?.pause ?? 0) > spanUsMax) {
    report([], 'scanFor, restFor and walk.pause may be 24h at most');
  }
  if (walk !== undefined && walk.slowest > walk.fastest) report(['walk'], 'slowest is greater than fastest');
  if (battery !== undefined && battery.least > battery.most) report(['battery'], 'least is greater than most');
  for (const [index, { x, y }] of places.entries()) {
    if (x > width || y > height) report(['places', index], `lies outside the area of ${width} by ${height} metres`);
  }
  if (words.bandwidth === 0) report(['bandwidth'], 'a bandwidth must be greater than 0');
  const link = {
    ...(words.latency !== undefined && { latency: resolveLatency(words.latency, ['latency'], report) }),
    ...(words.loss !== undefined && { loss: words.loss }),
    ...(words.bandwidth !== undefined && { bandwidthBitsPerSecond: words.bandwidth }),
  };
  return {
    widthMeters: width,
    heightMeters: height,
    rangeMeters: words.range,
    places,
    strays: words.strays,
    linksMax: words.links,
    opensMax: words.opens,
    scanOnUs: scanFor,
    scanOffUs: restFor,
    stepUs: step,
    ...(Object.keys(link).length > 0 && { link }),
    walk:
      walk === undefined
        ? null
        : {
            share: walk.share,
            pauseUs: walk.pause,
            slowestMetersPerSecond: walk.slowest,
            fastestMetersPerSecond: walk.fastest,
          },
    battery:
      battery === undefined
        ? null
        : {
            leastJoules: battery.least,
            mostJoules: battery.most,
            idleWatts: battery.idle,
            scanWatts: battery.scan,
            sendJoulesPerByte: battery.send,
            receiveJoulesPerByte: battery.receive,
          },
  };
}

/** Whether the section of a protocol that uses the radio fixes its links. */
export const hasFixedLinks = ({ radio }: ProtocolDefinition, sections: ResolvedScenario['sections']): boolean =>
  radio !== undefined && valueAtPath(sections, radio.fixedBy) !== undefined;

/** Reports a radio that the scenario's protocols cannot use, and a carrier that lacks one. */
export function checkRadioUse(
  { weather, sections, machines, carry }: ResolvedScenario,
  { protocols, roles }: Registry,
  report: (message: string) => void,
): void {
  const all = [...protocols.values()];
  const isFixed = all.some((protocol) => hasFixedLinks(protocol, sections));
  if (weather.radio === undefined) {
    const carriers = [...roles.values()].filter(({ carrier }) => carry?.some(({ over }) => over === carrier?.name));
    const use = carriers.map(radioUseOf).find((one) => one !== undefined);
    if (use !== undefined && !isFixed) report(`is missing, so the carrier has no links: add it, or set ${use.fixedBy}`);
    return;
  }
  const hasUsers = all.some(({ radio }) => radio !== undefined);
  const stream = all.find(({ transport }) => transport === 'stream');
  if (machines !== undefined || carry !== undefined) {
    if (!hasUsers) report('has no effect: beside machines or carry only phones use it, and the scenario has none');
  } else if (stream !== undefined && !isFixed) {
    const remedy = hasUsers ? ': put the phones under machines, and other nodes keep the network' : '';
    report(`carries only datagrams, but the protocol ${stream.name} uses streams${remedy}`);
  }
}

/** A radio environment in the form that a scenario file has. */
export function radioWordsOf({ walk, battery, link = {}, ...radio }: RadioEnvironment): DecodedRadio {
  return {
    width: radio.widthMeters,
    height: radio.heightMeters,
    range: radio.rangeMeters,
    places: radio.places,
    strays: radio.strays,
    links: radio.linksMax,
    opens: radio.opensMax,
    scanFor: radio.scanOnUs,
    restFor: radio.scanOffUs,
    step: radio.stepUs,
    ...(link.latency && { latency: latencyWordsOf(link.latency) }),
    ...(link.loss !== undefined && { loss: link.loss }),
    ...(link.bandwidthBitsPerSecond !== undefined && { bandwidth: link.bandwidthBitsPerSecond }),
    ...(walk && {
      walk: {
        share: walk.share,
        pause: walk.pauseUs,
        slowest: walk.slowestMetersPerSecond,
        fastest: walk.fastestMetersPerSecond,
      },
    }),
    ...(battery && {
      battery: {
        least: battery.leastJoules,
        most: battery.mostJoules,
        idle: battery.idleWatts,
        scan: battery.scanWatts,
        send: battery.sendJoulesPerByte,
        receive: battery.receiveJoulesPerByte,
      },
    }),
  };
}
