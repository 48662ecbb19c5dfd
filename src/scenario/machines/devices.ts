/**
 * The scenario key `devices`: its schema, its named profiles, and the conversions between the key and models of
 * devices.
 */
import * as Schema from 'effect/Schema';
import { listOf, numberBetween } from '../../authoring/protocols/message-definitions.ts';
import {
  DurationUs,
  FlopsPerSecond,
  Off,
  Share,
  SizeBytes,
  described,
} from '../../authoring/protocols/schemas/quantities.ts';
import type { SelectorSchemas } from '../../faults/define.ts';
import { Celsius, type DeviceGroup, type DeviceModel } from '../../faults/device-model.ts';
import type { SelectorWords } from '../../faults/selector-words.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import { resolveSelector } from '../faults/selectors.ts';
import { shortSelector } from '../faults/short-words.ts';
import type { KeyPath } from '../problems.ts';
import { waysOf, type ResolveContext } from '../resolve-context.ts';

const key = <S extends Schema.Constraint>(schema: S, about: string) => described(Schema.optionalKey(schema), about);
const orOff = <S extends Schema.Constraint>(schema: S) => Schema.Union([schema, Off]);
const Amount = numberBetween(0, 1_000_000);
const groupsMax = 1_000;

const settingWords = {
  memory: key(orOff(SizeBytes), 'Memory that the node may use.'),
  speed: key(orOff(FlopsPerSecond), 'Median speed; off leaves it to device.speed.'),
  idle: key(Amount, 'Watts that a running device draws.'),
  compute: key(Amount, 'Further watts for each task at full speed.'),
  send: key(Amount, 'Joules for each byte sent.'),
  receive: key(Amount, 'Joules for each byte received.'),
  battery: key(orOff(numberBetween(0.001, 1_000_000_000)), 'Capacity in joules. An empty battery stops its node.'),
  charge: key(
    Schema.Union([
      Share,
      Schema.Struct({ least: described(Share, 'Lower bound.'), most: described(Share, 'Upper bound.') }),
    ]),
    'Charge at the start, or the bounds of a uniform draw.',
  ),
  plugged: key(Schema.Boolean, 'Whether mains power runs the device and charges its battery.'),
  charger: key(Amount, 'Watts that go into the battery while it is plugged in.'),
  ambient: key(Celsius, 'Degrees Celsius around the device.'),
  heating: key(Amount, 'Degrees Celsius by which one watt warms the device in the end.'),
  cooling: key(DurationUs, 'The thermal time constant.'),
  throttle: key(
    orOff(Celsius),
    'Degrees Celsius above which the processor slows down, to a quarter of its speed 5 degrees higher.',
  ),
  metered: key(Schema.Boolean, 'Whether the bytes that it sends and receives are counted.'),
  allowance: key(orOff(SizeBytes), 'Bytes that a metered link may carry. Nodes see what is left; the link is not cut.'),
};

type Settings = Required<Schema.Struct<typeof settingWords>['Type']>;

/** A device without a profile has no limits and draws no power. */
const bare: Settings = {
  memory: null,
  speed: null,
  idle: 0,
  compute: 0,
  send: 0,
  receive: 0,
  battery: null,
  charge: 1,
  plugged: false,
  charger: 0,
  ambient: 25,
  heating: 0,
  cooling: 60_000_000,
  throttle: null,
  metered: false,
  allowance: null,
};

const gibibyte = 1_073_741_824;

/** Round figures of the right order of magnitude. They are assumptions, and no measurements of any product. */
const profiles = {
  phone: {
    ...bare,
    memory: 2 * gibibyte,
    speed: 10e9,
    idle: 0.3,
    compute: 4,
    send: 4e-7,
    receive: 2e-7,
    battery: 54_000,
    charger: 10,
    heating: 6,
    cooling: 120_000_000,
    throttle: 42,
  },
  laptop: {
    ...bare,
    memory: 8 * gibibyte,
    speed: 50e9,
    idle: 4,
    compute: 20,
    send: 1e-7,
    receive: 5e-8,
    battery: 200_000,
    charger: 40,
    heating: 2.5,
    throttle: 90,
  },
  server: { ...bare, memory: 64 * gibibyte, speed: 200e9, idle: 60, compute: 100, send: 1e-8, receive: 1e-8 },
} as const satisfies Record<string, Settings>;

export const devicesWords = (who: SelectorSchemas['who']) =>
  listOf(
    Schema.Struct({
      nodes: described(who, 'The nodes that have such a device.'),
      profile: key(
        Schema.Literals(['phone', 'laptop', 'server']),
        'Sets all other keys; those beside it override them.',
      ),
      ...settingWords,
    }),
    groupsMax,
  ).annotate({
    description: 'Memory, battery, heat and metered links of nodes. A later entry overrides an earlier one.',
  });

export type DecodedDevices = readonly (Partial<Settings> & {
  readonly nodes: SelectorWords;
  readonly profile?: keyof typeof profiles;
})[];

function modelOf({ charge, ...words }: Settings): DeviceModel {
  return {
    memoryBytes: words.memory,
    flopsPerSecond: words.speed,
    idleWatts: words.idle,
    computeWatts: words.compute,
    sendJoulesPerByte: words.send,
    receiveJoulesPerByte: words.receive,
    batteryJoules: words.battery,
    charge: typeof charge === 'number' ? { least: charge, most: charge } : charge,
    isPlugged: words.plugged,
    chargerWatts: words.charger,
    ambientCelsius: words.ambient,
    celsiusPerWatt: words.heating,
    coolingUs: words.cooling,
    throttleCelsius: words.throttle,
    isMetered: words.metered,
    allowanceBytes: words.allowance,
  };
}

function settingsOf(model: DeviceModel): Settings {
  return {
    memory: model.memoryBytes,
    speed: model.flopsPerSecond,
    idle: model.idleWatts,
    compute: model.computeWatts,
    send: model.sendJoulesPerByte,
    receive: model.receiveJoulesPerByte,
    battery: model.batteryJoules,
    charge: model.charge,
    plugged: model.isPlugged,
    charger: model.chargerWatts,
    ambient: model.ambientCelsius,
    heating: model.celsiusPerWatt,
    cooling: model.coolingUs,
    throttle: model.throttleCelsius,
    metered: model.isMetered,
    allowance: model.allowanceBytes,
  };
}

function check({ speed, cooling, charge }: Partial<Settings>, path: KeyPath, { report }: ResolveContext): void {
  if (speed === 0) report([...path, 'speed'], 'a speed must be greater than 0');
  if (cooling === 0) report([...path, 'cooling'], 'a time constant must be longer than 0us');
  if (typeof charge === 'object' && charge.least > charge.most) {
    report([...path, 'charge'], 'least is greater than most');
  }
}

/** One group for each distinct model, in the order of their first nodes. An entry covers whole machines. */
export function resolveDevices(words: DecodedDevices, topKey: string, context: ResolveContext): readonly DeviceGroup[] {
  const settings = new Map<NodeId, Settings>();
  for (const [index, { nodes, profile, ...given }] of words.entries()) {
    const path = [topKey, index, 'nodes'];
    check(given, [topKey, index], context);
    const selection = resolveSelector(nodes, { path, drawName: `devices ${index}`, taken: new Set() }, context);
    if (selection.kind === 'state') {
      context.report(path, 'a device belongs to a node for the whole run: select by number, range or id');
    } else {
      for (const node of waysOf(context).withMates(selection.nodes)) {
        settings.set(node, { ...(profile === undefined ? (settings.get(node) ?? bare) : profiles[profile]), ...given });
      }
    }
  }
  const alike = Map.groupBy(inIdOrder(settings.keys()), (node) => JSON.stringify(modelOf(settings.get(node)!)));
  return [...alike.values()].map((nodes) => ({ nodes, model: modelOf(settings.get(nodes[0]!)!) }));
}

/** Leaves out nodes that the scenario no longer has, as after shrinking. */
export function devicesWordsOf(groups: readonly DeviceGroup[], all: readonly NodeId[]): DecodedDevices {
  const existing = new Set(all);
  return groups.flatMap((group) => {
    const nodes = group.nodes.filter((node) => existing.has(node));
    return nodes.length === 0 ? [] : [{ nodes: shortSelector(nodes, all), ...settingsOf(group.model) }];
  });
}
