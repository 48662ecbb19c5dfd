/**
 * The folder of a soak. Its verdict and report follow from these files alone.
 *
 *     soak.json        what was asked for
 *     samples.jsonl    measurements, and the beginning and the ends, a line each as they happen
 *     networks/NAME/   the scenario with its drawn faults, the roster, and the folders of the nodes
 */
import { createReadStream, existsSync, openSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../kernel/ids.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { ScenarioName } from '../../scenario/name.ts';
import { nodesFolder } from '../folder/place.ts';
import { conductedFile } from '../live/conducted-file.ts';
import type { InjectorEvent } from '../live/fault-injection/fault-injector.ts';
import { NodeVitals, ProcessVitals } from '../live/vitals.ts';

export const soakFiles = {
  plan: 'soak.json',
  samples: 'samples.jsonl',
  networks: 'networks',
  verdict: 'verdict.json',
  report: 'report.html',
} as const;

const Positive = Schema.Finite.check(Schema.isGreaterThan(0));

const SoakPlan = Schema.Struct({
  format: Schema.Literal(1),
  /** The version of Orrery. Left out by 0.1.0. */
  orrery: Schema.optionalKey(Schema.String),
  seed: Schema.Finite,
  durationUs: Positive,
  /** Names the version of the code. */
  code: Schema.String,
  /** In ISO 8601. */
  startedAt: Schema.String,
  networks: Schema.Array(
    Schema.Struct({
      name: ScenarioName,
      /** The observation kinds that must keep coming. */
      work: Schema.Array(Schema.String).check(Schema.isMinLength(1)),
      /** A digest of each file of the user's code that the scenario names. */
      ownCode: Schema.optionalKey(Schema.Array(Schema.String)),
    }),
  ).check(Schema.isMinLength(1)),
});
export type SoakPlan = typeof SoakPlan.Type;

/** Times are µs on the clock of the journals. */
const line = <Kind extends string, Fields extends Schema.Struct.Fields>(kind: Kind, fields: Fields) =>
  Schema.Struct({ kind: Schema.Literal(kind), at: Schema.Finite, ...fields });

const SoakLine = Schema.Union([
  /** All nodes are up, and their actors start. */
  line('begun', {}),
  line('node', {
    network: Schema.String,
    node: Schema.String,
    incarnation: Schema.Finite,
    ...NodeVitals.fields,
    /** From the supervisor's request until the node's event loop handled it. */
    probeUs: Schema.Finite,
    /** The size of the node's folder without the journals. */
    diskBytes: Schema.Finite,
  }),
  line('supervisor', ProcessVitals.fields),
  /** A bare process, which shows what the machine's load alone does to a probe and to a fixed piece of work. */
  line('reference', { probeUs: Schema.Finite, stepUs: Schema.Finite }),
  /** A network ended before its time. */
  line('network-ended', {
    network: Schema.String,
    how: Schema.Literals(['crashed', 'concluded']),
    node: Schema.String,
    words: Schema.String,
  }),
  line('ended', { how: Schema.Literals(['time', 'interrupted', 'no network left']) }),
]);
export type SoakLine = typeof SoakLine.Type;

export const networkFolder = (folder: string, name: string): string => join(folder, soakFiles.networks, name);

/** The samples of a thousand nodes fit. */
const fileBytesMax = 256 * 1_048_576;

/** A pipe or a device may never end. */
function checkFile(file: string): void {
  const status = orRefuse('read', file, () => statSync(file));
  if (!status.isFile() || status.size > fileBytesMax) {
    throw new FolderRefused(`${file} is not a file of at most 256 MiB`, file);
  }
}

/** Reads the plan in a soak's folder. Throws `FolderRefused` if it is missing, damaged or of a later format. */
export function readPlan(folder: string): SoakPlan {
  const file = join(folder, soakFiles.plan);
  if (!existsSync(file)) {
    throw new FolderRefused(`${folder} is not the folder of a soak: it has no ${soakFiles.plan}`, folder);
  }
  checkFile(file);
  const text = orRefuse('read', file, () => readFileSync(file, 'utf8'));
  const plan = Schema.decodeUnknownOption(Schema.fromJsonString(SoakPlan))(text);
  if (Option.isSome(plan)) return plan.value;
  const format = Number(/"format":\s*(?<format>\d+)/u.exec(text)?.groups?.['format']);
  const why = format > 1 ? `it has format ${format}, and this version reads format 1; upgrade Orrery` : 'it is damaged';
  throw new FolderRefused(`${file} cannot be read: ${why}`, file);
}

/** The samples so far. Throws `FolderRefused`. */
export function readLines(folder: string): AsyncGenerator<SoakLine> {
  return linesOf(join(folder, soakFiles.samples), Schema.decodeUnknownOption(Schema.fromJsonString(SoakLine)));
}

/** What the fault injector has done to the nodes of the network in `folder`. Throws `FolderRefused`. */
export function readInjected(folder: string, nodes: readonly NodeId[]): AsyncGenerator<InjectorEvent> {
  const node = Schema.Literals(nodes);
  const Event = Schema.Union([
    line('hit', { node, fault: Schema.String, what: Schema.String }),
    line('killed', { node, incarnation: Schema.Int, how: Schema.Literals(['kill', 'powerOff']) }),
  ]);
  return linesOf(join(folder, nodesFolder, conductedFile), Schema.decodeUnknownOption(Schema.fromJsonString(Event)));
}

/** Only the last line may be incomplete, because the soak is running or was killed. */
async function* linesOf<Line>(file: string, decode: (text: string) => Option.Option<Line>): AsyncGenerator<Line> {
  if (!existsSync(file)) return;
  checkFile(file);
  const input = createReadStream(file, { fd: orRefuse('read', file, () => openSync(file, 'r')) });
  let number = 0;
  let isCut = false;
  for await (const text of createInterface({ input })) {
    if (isCut) {
      throw new FolderRefused(`line ${number} of ${file} is damaged; delete that line to judge the rest`, file);
    }
    number += 1;
    const read = decode(text);
    if (Option.isSome(read)) yield read.value;
    else isCut = true;
  }
}
