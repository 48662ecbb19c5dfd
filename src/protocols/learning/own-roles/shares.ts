/** Stores the rows of each node of a user's own roles, as dealt-rows.ts and dealt-columns.ts have dealt them. */
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { decodeDataset, encodeDataset, selectShare, type Dataset } from '../../../ml/data/dataset.ts';
import { parseEncoding } from '../../../ml/data/encoding.ts';
import { cutPartyShare, type Party } from '../../../ml/data/vertical-shares.ts';
import { quadraticSamplesPerWorker } from '../../../ml/models/quadratic.ts';
import { learnersOf, type LearnerOptions } from '../learner/options.ts';
import { allParties, dealRows, type SharePlaces } from '../training/dealt-rows.ts';
import type { SectionProvenance } from '../training/provenance.ts';
import { writeRowList } from '../training/row-list.ts';
import { dealColumns } from './dealt-columns.ts';
import type { PreparedTraining, SupportedOptions } from './section.ts';

/** The options that differ between nodes. */
export type OfNode = Pick<PreparedTraining, 'share' | 'samples' | 'heldOutSamples' | 'party'>;

/** The options of the prepared section that say who has which rows. */
export type Shares = Pick<PreparedTraining, 'public' | 'publicSamples' | 'testSamples'> & {
  readonly ofNodes: Readonly<Record<NodeId, OfNode>>;
  readonly modelProvenance?: SectionProvenance;
};

/** What the shares are cut from. `labelsAt` is set for a vertical partition. */
export interface ShareSource {
  readonly raw: SupportedOptions;
  readonly options: LearnerOptions;
  readonly labelsAt: NodeId | undefined;
  readonly input: PrepareInput;
  readonly blobs: TaskContext;
}

const writeRows = (data: Dataset, places: readonly number[], { write }: TaskContext): BlobRef | null =>
  places.length === 0 ? null : write(encodeDataset(selectShare(data, places)));

function writeShare(data: Dataset, { train, heldOut }: SharePlaces, blobs: TaskContext): OfNode {
  const share = { train: writeRows(data, train, blobs), heldOut: writeRows(data, heldOut, blobs) };
  return { share, samples: train.length, heldOutSamples: heldOut.length };
}

function listParties({ raw, options, input }: ShareSource, labelsAt: NodeId, { width }: Dataset): [NodeId, Party][] {
  const { kind, columns: features = null } = parseEncoding(options.modelProvenance?.encoding) ?? {};
  if (kind === 'text') throw new SectionRefused('text is dealt by rows: take another partition', ['partition']);
  const nodes = { learners: learnersOf(options), labelsAt, indices: input.indices };
  return [...dealColumns(raw.columns ?? {}, nodes, { width, features })];
}

/** The quadratic model has no rows, and its learners only claim a number of them. */
function makeSharesWithoutRows(options: LearnerOptions): Shares {
  const samples = options.samplesEach ?? quadraticSamplesPerWorker;
  const own = { share: { train: null, heldOut: null }, samples, heldOutSamples: 0 };
  return { testSamples: 0, ofNodes: Object.fromEntries(learnersOf(options).map((node) => [node, own])) };
}

/** Cuts and stores all shares, the public rows, and the list of them for the run's folder. Throws `SectionRefused`. */
export function cutShares(source: ShareSource): Shares {
  const { raw, options, labelsAt, input, blobs } = source;
  if (options.train === null || options.test === null) return makeSharesWithoutRows(options);

  const all = decodeDataset(blobs.read(options.train), 'training set');
  const testSamples = decodeDataset(blobs.read(options.test), 'test set').labels.length;
  const dealt = dealRows({ ...options, nodes: learnersOf(options) }, all, labelsAt !== undefined);
  const ofNodes: [NodeId, OfNode][] =
    labelsAt === undefined
      ? Array.from(dealt.shares, ([node, places]) => [node, writeShare(all, places, blobs)])
      : listParties(source, labelsAt, all).map(([node, party]) => {
          const places = present(dealt.shares.get(allParties), 'the rows of all parties');
          return [node, { ...writeShare(cutPartyShare(all, party), places, blobs), party }];
        });
  const publicRows = writeRows(all, dealt.publicRows, blobs);
  // A party of a vertical partition knows much of every row, and could guess the rest against a mark.
  const { rowMarks: _rowMarks, splitMark: _splitMark, ...unmarked } = options.modelProvenance ?? {};

  return {
    testSamples,
    ...(publicRows !== null && { public: publicRows, publicSamples: dealt.publicRows.length }),
    ofNodes: Object.fromEntries(ofNodes),
    modelProvenance: {
      ...(labelsAt === undefined ? options.modelProvenance : unmarked),
      rowList: writeRowList(raw, input, dealt, { train: all.labels.length, test: testSamples }),
    },
  };
}
