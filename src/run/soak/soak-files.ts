/**
 * The folder of a soak. Its verdict and report follow from these files alone.
 *
 *     soak.json        what was asked for
 *     samples.jsonl    measurements, and the beginning and the ends, a line each as they happen
 *     networks/NAME/   the scenario with its drawn faults, the roster, and the folders of the nodes
 */
import { createReadStream, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { NodeVitals, ProcessVitals } from '../live/vitals.ts';

export const soakFiles = {
  plan: 'soak.json', samples: 'samples.jsonl', networks: 'networks', verdict: 'verdict.json', report: 'report.html',
} as const;

const Positive = Schema.Finite.check(Schema.isGreaterThan(0));

const SoakPlan = Schema.Struct({
  format: Schema.Literal(1),
  seed: Schema.Finite,
  durationUs: Positive,
  /** Names the version of the code. */
  code: Schema.String,
  /** In ISO 8601. */
  startedAt: Schema.String,
  networks: Schema.Array(Schema.Struct({
    name: Schema.String.check(Schema.isPattern(/^[a-z0-9-]+$/u)),
    /** The observation kinds that must keep coming. */
    work: Schema.Array(Schema.String),
  })),
});
export type SoakPlan = typeof SoakPlan.Type;

/** Times are µs on the clock of the journals. */
const line = <Kind extends string, Fields extends Schema.Struct.Fields>(kind: Kind, fields: Fields) =>
  Schema.Struct({ kind: Schema.Literal(kind), at: Schema.Finite, ...fields });

const SoakLine = Schema.Union([
  /** All nodes are up, and their actors start. */
  line('begun', {}),
  line('node', {
    network: Schema.String, node: Schema.String, incarnation: Schema.Finite, ...NodeVitals.fields,
    /** From the supervisor's request until the node's event loop handled it. */
    probeUs: Schema.Finite,
    /** Its folder without the journals. */
    diskBytes: Schema.Finite,
  }),
  line('supervisor', ProcessVitals.fields),
  /** A bare process, which shows what the machine's load alone does to a probe and to a fixed piece of work. */
  line('reference', { probeUs: Schema.Finite, stepUs: Schema.Finite }),
  /** A network ended before its time. */
  line('network-ended', {
    network: Schema.String, how: Schema.Literals(['crashed', 'concluded']), node: Schema.String, words: Schema.String,
  }),
  line('ended', { how: Schema.Literals(['time', 'interrupted', 'no network left']) }),
]);
export type SoakLine = typeof SoakLine.Type;

export const networkFolder = (folder: string, name: string): string => join(folder, soakFiles.networks, name);

/** Throws `FolderRefused`. */
export function readPlan(folder: string): SoakPlan {
  const file = join(folder, soakFiles.plan);
  if (!existsSync(file)) throw new FolderRefused(`${folder} is not the folder of a soak: it has no ${soakFiles.plan}`, folder);
  const text = orRefuse('read', file, () => readFileSync(file, 'utf8'));
  const plan = Schema.decodeUnknownOption(Schema.fromJsonString(SoakPlan))(text);
  if (Option.isSome(plan)) return plan.value;
  const format = Number(/"format":\s*(?<format>\d+)/u.exec(text)?.groups?.['format']);
  const why = format > 1 ? `it has format ${format}, and this version reads format 1; upgrade Orrery` : 'it is damaged';
  throw new FolderRefused(`${file} cannot be read: ${why}`, file);
}

/** The lines so far. Only the last may be incomplete, because the soak is running or was killed. Throws `FolderRefused`. */
export async function* readLines(folder: string): AsyncGenerator<SoakLine> {
  const file = join(folder, soakFiles.samples);
  if (!existsSync(file)) return;
  const decode = Schema.decodeUnknownOption(Schema.fromJsonString(SoakLine));
  let number = 0;
  let isCut = false;
  for await (const text of createInterface({ input: createReadStream(file) })) {
    if (isCut) throw new FolderRefused(`line ${number} of ${file} is damaged; delete that line to judge the rest`, file);
    number += 1;
    const read = decode(text);
    if (Option.isSome(read)) yield read.value;
    else isCut = true;
  }
}
