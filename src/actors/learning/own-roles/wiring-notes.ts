/** Tells the laws which values a job has read and given (protocols/learning/own-roles/lineage.ts). */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { isObject } from '../../../kernel/user-code/user-calls.ts';
import { isPackedRef } from '../../../ml/own-jobs/packed.ts';
import { isTensorsRef } from '../../../ml/own-jobs/tensors.ts';
import { wiringNoteKind, type Counts, type WiringNote } from '../../../protocols/learning/own-roles/laws/notes.ts';
import { shortNameOf } from '../../../protocols/learning/own-roles/observations.ts';
import type { JobLabel, JobNode } from './job-runner.ts';

/** Further settings of one job are not noted. */
const settingsMax = 64;
/** Nor are further whole numbers beside one value. */
const countsMax = 8;

/** The blob with the numbers of a `Vector`, `Tensors` or `Packed`; undefined for any other value. */
export function findBlob(value: Value): BlobRef | undefined {
  if (isTensorsRef(value)) return value.values;
  if (isPackedRef(value)) return value.packedValues;
  return isBlobRef(value) ? value : undefined;
}

type Leaves = { readonly takes: WiringNote['takes'][number][]; readonly settings: WiringNote['settings'][number][] };

const isNodeId = (value: unknown): value is NodeId => typeof value === 'string' && parseNodeId(value) !== undefined;

/** What stands beside a value in an item of a list. */
type Beside = readonly [from: NodeId | null, counts: Counts];

function readBeside(item: ValueMap, [outer]: Beside): Beside {
  const counts = Object.entries(item).filter((entry): entry is [string, number] => Number.isSafeInteger(entry[1]));
  return [Object.values(item).find(isNodeId) ?? outer, Object.fromEntries(counts.slice(0, countsMax))];
}

/** A record by node counts as a list. */
function collectLeaves(leaves: Leaves, value: Value, slot: string, beside: Beside): Leaves {
  const blob = findBlob(value);
  if (blob !== undefined) leaves.takes.push([slot, shortNameOf(blob.blob), ...beside]);
  else if (Array.isArray(value)) for (const item of value) collectLeaves(leaves, item, `${slot}[]`, beside);
  else if (isObject(value) && !ArrayBuffer.isView(value)) {
    const inner = slot.endsWith('[]') ? readBeside(value as ValueMap, beside) : beside;
    for (const [key, item] of Object.entries(value as ValueMap)) {
      if (isNodeId(key)) collectLeaves(leaves, item, `${slot}[]`, [key, {}]);
      else collectLeaves(leaves, item, slot === '' ? key : `${slot}.${key}`, inner);
    }
  } else if (value !== null && typeof value !== 'object' && !slot.includes('[]')) {
    leaves.settings.push([slot, value as number | string | boolean]);
  }
  return leaves;
}

const listLeaves = (value: Value): Leaves => collectLeaves({ takes: [], settings: [] }, value, '', [null, {}]);

/** Call it when the task of a job has ended, before the job observes anything. */
export function noteWiring({ step, training }: JobNode, kind: string, request: JobLabel, result: ValueMap): void {
  if (kind === 'evaluate') return;
  const { round: _, tag = '', job, given, ...others } = request as JobLabel & ValueMap;
  const isOwn = job !== undefined;
  const hasTerms = kind === 'merge' || kind === 'sum';
  const { takes, settings } = listLeaves(hasTerms ? null : { ...others, ...(given as ValueMap) });
  // Whatever else Orrery's jobs give is in their observation `job-done`.
  const gives = isOwn ? result['gives'] : ['compress', 'expand'].includes(kind) ? result : null;
  const note: WiringNote = {
    firstWeights: shortNameOf(training.firstWeights.blob),
    tag,
    isOwn,
    takes,
    settings: settings.slice(0, settingsMax),
    gives: listLeaves(gives ?? null).takes.map(([slot, bytes]) => [slot, bytes]),
  };
  step.observe(wiringNoteKind, note);
}
