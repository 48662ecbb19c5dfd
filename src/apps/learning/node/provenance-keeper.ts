/**
 * Stores the *provenance* of a deployed node: the settings that made its results
 * (authoring/protocols/results/provenance.ts).
 *
 * It is compared with the node's records before the node starts, and with a peer's settings before that peer's frames
 * are read. Changes are saved at both points.
 */
import type { Hearing, NodeProvenance } from '../../../authoring/protocols/results/provenance.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { RecordStore } from '../../../live/node/storage/node-folder.ts';
import { openNodeFolder } from '../../../live/node/storage/open-node-folder.ts';
import { SaveFailed } from '../../../live/node/storage/save-failed.ts';
import type { NodeLog } from '../../../live/service/monitoring/node-log.ts';
import { NodeRefused, refusalOf } from '../../../live/service/node-refused.ts';
import type { LoadedNode } from '../../../live/service/start/load-node.ts';
import { openLearner } from '../../../protocols/learning/training/restart.ts';
import { forActors } from '../../../scenario/prepare.ts';
import { provenanceOf } from '../../../scenario/systems-on-demand.ts';
import { readAllRecords, saveProvenance } from './model-records.ts';
import { hasJobs } from './own-site.ts';

export class ProvenanceKeeper {
  readonly provenance: NodeProvenance;
  readonly #log: Pick<NodeLog, 'say'>;
  /** The last warnings about each peer, which a new connection does not repeat. */
  readonly #warned = new Map<NodeId, readonly string[]>();
  #saved: Uint8Array;

  constructor(provenance: NodeProvenance, stored: Value | undefined, log: Pick<NodeLog, 'say'>) {
    this.provenance = provenance;
    this.#log = log;
    this.#saved = encode(stored ?? null);
  }

  /** Rejects with `SaveFailed`. */
  async save(store: RecordStore): Promise<void> {
    const stored = this.provenance.stored();
    const bytes = encode(stored);
    if (equalBytes(bytes, this.#saved)) return;
    await saveProvenance(store, stored);
    this.#saved = bytes;
  }

  async hear(peer: NodeId, statement: Value | undefined, store: RecordStore): Promise<Hearing> {
    const hearing = this.provenance.hear(peer, statement);
    const known = this.#warned.get(peer) ?? [];
    for (const warning of hearing.warnings) if (!known.includes(warning)) this.#log.say('warn', warning);
    this.#warned.set(peer, hearing.warnings);
    await this.save(store);
    return hearing;
  }
}

/** Compares a node with its records, and gives it as it must run on them. Throws `NodeRefused`. */
export async function openProvenance(
  loaded: LoadedNode,
  path: string,
  log: Pick<NodeLog, 'say'>,
): Promise<{ readonly loaded: LoadedNode; readonly keeper?: ProvenanceKeeper }> {
  const { specification, network, self } = loaded;
  const { name: role, protocols } = specification.role;
  const protocol = protocols.find(({ outcome }) => outcome?.modelFile !== undefined);
  const { key = '', configures = key } = protocol?.section ?? {};
  const section = network.sections[key];
  const ofOwnRole = hasJobs(specification.role) && section?.['sites'] !== undefined ? openLearner : undefined;
  const open = network.registry.own.has(role) ? ofOwnRole : await provenanceOf(role);
  if (open === undefined || section === undefined) return { loaded };
  let folder;
  try {
    folder = openNodeFolder(path, { publicKey: self.publicKey });
    const found = readAllRecords(folder.records);
    const provenance = open({ ...found, role, section, shared: network.shared });
    if (typeof provenance === 'string') throw new NodeRefused(`${path}: ${provenance}`);
    for (const warning of provenance.warnings) log.say('warn', warning);
    const keeper = new ProvenanceKeeper(provenance, found.stored, log);
    await keeper.save(folder.records);
    const sections = { ...network.sections, [key]: provenance.section };
    const config = { ...specification.config, [configures]: forActors(provenance.section, self.id) };
    return {
      keeper,
      loaded: { ...loaded, network: { ...network, sections }, specification: { ...specification, config } },
    };
  } catch (error) {
    if (error instanceof SaveFailed) {
      throw new NodeRefused(`the records in ${path} cannot be written: make room on the disk`);
    }
    throw refusalOf(error) ?? error;
  } finally {
    folder?.close();
  }
}
