/**
 * The configuration of one actor under test: the sections of its protocols and the nodes that it knows.
 *
 * The sections have the form of a scenario file and are decoded and prepared as in a run, so that the actor
 * gets the same configuration here. Data files are not read: a section that needs one is refused.
 */
import * as Schema from 'effect/Schema';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { withoutModules } from '../authoring/protocols/define.ts';
import { assert } from '../kernel/assert.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import { makeNodeId, type NodeId } from '../kernel/ids.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';
import { gunzipData } from '../platform/gunzip.ts';
import { configurationOf, keysOf } from '../scenario/prepare.ts';

export interface Surroundings {
  /** The number of nodes of each role; one of the actor's own role where it is left out. */
  readonly nodes?: Readonly<Record<string, number>>;
  /** Sections as a scenario writes them (`{ training: { rounds: 3 } }`); defaults for what is left out. */
  readonly sections?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /** Whether the actor is a carrier that a scenario's `carry` uses. */
  readonly isCarrying?: boolean;
}

/** The configuration of an actor. Throws where a section is not valid. */
export function makeTestConfiguration(
  role: RoleDefinition,
  { nodes = { [role.name]: 1 }, sections = {}, isCarrying = false }: Surroundings,
  { blobs, publicKeyOf }: { readonly blobs: BlobStore; readonly publicKeyOf: (node: NodeId) => Uint8Array },
): ValueMap {
  const ids = Object.fromEntries(
    Object.entries(nodes).map(([name, count]): [string, readonly NodeId[]] => [
      name,
      Array.from({ length: count }, (_, index) => makeNodeId(name, index)),
    ]),
  );
  const prepared: Record<string, ValueMap> = {};
  const definitions = [...role.protocols, role].flatMap(({ section }) => (section === undefined ? [] : [section]));
  for (const { key, schema, prepare, files } of definitions) {
    const decoded = Schema.decodeUnknownSync(schema)(sections[key] ?? {}, { onExcessProperty: 'error' }) as ValueMap;
    const wanted = files?.(decoded) ?? [];
    const asks = () =>
      `the section "${key}" asks for data files (${wanted.join(', ')}), which no actor under test is given`;
    assert(wanted.length === 0, asks);
    const write = (bytes: Uint8Array) => blobs.put(bytes);
    prepared[key] =
      prepare?.(decoded, { files: new Map(), counts: nodes, gunzip: gunzipData, write, module: withoutModules }) ??
      decoded;
  }
  const known = definitions.map(({ key }) => key);
  const foreign = Object.keys(sections).find((key) => !known.includes(key));
  assert(foreign === undefined, () => `the role ${role.name} has no section "${foreign}"; it has ${known.join(', ')}`);
  const config: Record<string, Value> = configurationOf(role, prepared, nodes, ids);
  if (role.knowsKeysOf !== undefined) config['publicKeys'] = keysOf(role.knowsKeysOf, ids, publicKeyOf);
  if (isCarrying) config['carrying'] = true;
  return config;
}
