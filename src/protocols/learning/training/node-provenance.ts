/**
 * The provenance of a running node: the *terms* (private-training/terms.ts) under which its model was trained, kept as
 * *periods* (stored-provenance.ts). Each site has its own copy of the scenario, and workers add the noise, so an
 * aggregator records the terms that its peers state. This guards against mistakes, not against Byzantine nodes.
 */
import * as Schema from 'effect/Schema';
import type { Hearing, NodeProvenance } from '../../../authoring/protocols/results/provenance.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import type { Encoding } from '../../../ml/data/encoding.ts';
import { parametersOfFile } from '../../../ml/models/model-file.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import { SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import { noiseDifference, RecordedTerms } from '../private-training/terms.ts';
import { readMetadata } from './provenance.ts';
import { isTrainingRole } from './site-options.ts';
import {
  areEqual,
  LearnedSplit,
  TermsPeriod,
  periodsMax,
  storedModelFile,
  unrecorded,
  type StoredProvenance,
} from './stored-provenance.ts';

/** Digests of an encoding: of its names in any order, of their order, and of its scaling. */
const DataDigests = Schema.NullOr(
  Schema.Struct({ names: Schema.String, order: Schema.String, scaling: Schema.String }),
);
const Statement = Schema.Struct({
  terms: RecordedTerms,
  periods: Schema.Array(TermsPeriod),
  data: DataDigests,
  /** Nodes of 0.5.0 and earlier do not state it. */
  compression: Schema.optionalKey(Schema.String.check(Schema.isMaxLength(100))),
  split: Schema.optionalKey(LearnedSplit),
});
type Statement = typeof Statement.Type;

function digestsOf({ columns, outputs, features, targets }: Encoding): Statement['data'] {
  const digest = (value: unknown): string => toHex(sha256Pure(new TextEncoder().encode(JSON.stringify(value))));
  const names = [columns?.map((column) => JSON.stringify(column)).sort(), outputs.toSorted()];
  return { names: digest(names), order: digest([columns, outputs]), scaling: digest([features, targets]) };
}

/** Updates on data with other columns or another scaling would spoil the model. */
function describeOtherData(stated: NonNullable<Statement['data']>, own: typeof stated): string | undefined {
  if (stated.names !== own.names) return "its columns or classes are not this node's";
  if (stated.order !== own.order) return "its columns or classes are in another order than this node's";
  return stated.scaling === own.scaling ? undefined : 'it has another scaling of its features than this node';
}

/** The bytes of an update do not name their method, so a node with other settings would misread them. */
function describeCompression({ compression = null }: ValueMap): string {
  const { name = 'off', keep, levels } = (compression ?? {}) as { name?: string; keep?: number; levels?: number };
  return [name, keep ?? levels ?? []].flat().join(' ');
}

/** Outside of federated rounds, each node's artifact states its own terms for the work of all. */
function whyTermsDiffer(stated: RecordedTerms, own: RecordedTerms): string | undefined {
  const noise = noiseDifference(stated?.privacy ?? null, own?.privacy ?? null);
  const origin = stated?.origin.isPersonal === own?.origin.isPersonal ? undefined : 'other first weights';
  const difference = noise ?? origin;
  return difference && `it has ${difference}: give all nodes the same scenario`;
}

export interface ProvenanceParts {
  readonly role: string;
  readonly section: ValueMap;
  readonly warnings: readonly string[];
  /** Null for a training in local steps that adds no noise. */
  readonly terms: RecordedTerms;
  /** Whether the node continues a training from its records. */
  readonly hasState: boolean;
  readonly latest: { readonly round: number; readonly model: string };
  /** The encoding of the rows that the node trains or tests on, where it is known. */
  readonly encoding: Encoding | undefined;
  readonly stored: StoredProvenance;
}

export class TrainingProvenance implements NodeProvenance {
  readonly section: ValueMap;
  readonly warnings: readonly string[];
  hasOtherSettings = false;
  readonly #parts: ProvenanceParts;
  readonly #data: Statement['data'];
  readonly #compression: string;
  readonly #periods: TermsPeriod[] = [];
  #latest: ProvenanceParts['latest'];

  constructor(parts: ProvenanceParts) {
    this.section = parts.section;
    this.warnings = parts.warnings;
    this.#parts = parts;
    this.#data = parts.encoding === undefined ? null : digestsOf(parts.encoding);
    this.#compression = describeCompression(parts.section);
    this.#latest = parts.latest;
    for (const period of parts.stored.periods) this.#add(period);
  }

  stored(): StoredProvenance {
    return { ...this.#parts.stored, periods: [...this.#periods] };
  }

  statement(): Statement {
    const { split } = this.#parts.stored;
    return {
      terms: this.#parts.terms,
      periods: [...this.#periods],
      data: this.#data,
      compression: this.#compression,
      ...(split !== undefined && { split }),
    };
  }

  advance(round: number, model: string): void {
    if (round >= this.#latest.round) this.#latest = { round, model };
  }

  hear(peer: NodeId, stated: Value | undefined): Hearing {
    const statement = Schema.is(Statement)(stated) ? stated : undefined;
    const refusal = statement && this.#whyRefused(peer, statement);
    if (refusal !== undefined) return { isAccepted: false, warnings: [`${peer} is ignored, because ${refusal}`] };
    const warnings = statement === undefined ? [] : this.#differences(peer, statement);
    const { role, terms: own } = this.#parts;
    const peerRole = parseNodeId(peer)?.role;
    if (peerRole === 'aggregator' && own !== null) {
      const differs = ({ terms }: TermsPeriod): boolean => !areEqual(terms?.privacy ?? null, own.privacy);
      this.hasOtherSettings ||= (statement?.periods ?? [unrecorded]).some(differs);
    }
    // A peer that states nothing may add no noise.
    if (own?.countsSteps && statement === undefined && isTrainingRole(peerRole)) this.hasOtherSettings = true;
    const isContributor = peerRole === 'worker' || peerRole === 'aggregator';
    if (role !== 'aggregator' || own === null || !isContributor) return { isAccepted: true, warnings };
    if (statement === undefined && own.privacy !== null) {
      warnings.push(`${peer} states no settings: no artifact will call further rounds private`);
    }
    const added = (statement?.periods ?? [unrecorded]).filter(({ terms, since }) => {
      if (peerRole === 'aggregator') return this.#add({ terms, since });
      // A worker's terms take this node's origin, and count only for models after the latest, which it has not changed.
      return this.#add({ terms: terms && { ...terms, origin: own.origin }, since: this.#latest.model });
    });
    return { isAccepted: true, warnings, isNews: added.length > 0 && own.privacy !== null };
  }

  /**
   * Returns whether the terms are new. Known terms with another `since` get an empty one, so that they count for every
   * model.
   */
  #add(period: TermsPeriod): boolean {
    const { terms, since } = period;
    const place = this.#periods.findIndex((known) => areEqual(known.terms, terms));
    if (place < 0 && terms !== null && this.#periods.length >= periodsMax) return this.#add(unrecorded);
    if (place < 0) this.#periods.push(period);
    else if (this.#periods[place]!.since !== since) this.#periods[place] = { terms, since: '' };
    return place < 0;
  }

  /** Both nodes come to the same answer, so a worker spends no budget on an aggregator that ignores it. */
  #whyRefused(peer: NodeId, { terms, data, compression, split }: Statement): string | undefined {
    const dataDifference = data !== null && this.#data !== null ? describeOtherData(data, this.#data) : undefined;
    if (dataDifference !== undefined) return `${dataDifference}: ${this.#dataRemedy}`;
    // A node without records takes its model from its peers, so they must not train on the rows that it holds out.
    const ownSplit = this.#parts.stored.split;
    if (split !== undefined && ownSplit !== undefined && split !== ownSplit) {
      return 'it has other rows than this node, or another split of them: give all nodes the same data set and scenario';
    }
    if (compression !== undefined && compression !== this.#compression) {
      return `it has the compression ${printable(compression)}, and this node ${this.#compression}: give all nodes the same`;
    }
    const own = this.#parts.terms;
    if (own?.countsSteps || terms?.countsSteps) return whyTermsDiffer(terms, own);

    const noises = new Map([
      [this.#parts.role, this.#parts.terms?.privacy],
      [parseNodeId(peer)?.role, terms?.privacy],
    ]);
    const promised = noises.get('aggregator');
    const added = noises.get('worker');
    if (!promised || added === undefined || added?.mechanism === promised.mechanism) return undefined;
    return `the worker has ${noiseDifference(added, promised)}: give both nodes the same training.privacy`;
  }

  get #dataRemedy(): string {
    const enrolled = ', and repeat `orrery privacy enrol` where rows were enrolled for another one';
    return `give all nodes the same data set${this.#parts.terms?.isEnrolled === true ? enrolled : ''}`;
  }

  #differences(peer: NodeId, { terms }: Statement): string[] {
    const noise = terms && this.#parts.terms && noiseDifference(terms.privacy, this.#parts.terms.privacy);
    return noise ? [`${peer} has ${noise}: an artifact counts the weaker settings`] : [];
  }

  modelFile(model: string, weights: Uint8Array): Uint8Array | undefined {
    const stored = this.stored();
    return weights.length === 4 * parameterCount(stored.model) ? storedModelFile(stored, model, weights) : undefined;
  }

  continues(file: Uint8Array): boolean {
    try {
      parametersOfFile(this.#parts.stored.model, file);
    } catch (error) {
      if (error instanceof SafetensorsRefused) return false;
      throw error;
    }
    return this.#parts.hasState && readMetadata(file)?.['orrery'] !== undefined;
  }
}
