/** Converts the fields of the branch dialog into a request. */
import type { BranchRequest, Edit } from '../../src/explorer/api.ts';
import { isMessage, placeOf, type TraceWindow } from '../trace/trace-window.ts';

export type EditKind = 'drop' | 'delay' | 'harm' | 'delay link' | 'reseed';

/** The labels of node faults. */
export const harms = {
  kill: 'dies',
  'power off': 'loses power without notice',
  pause: 'is paused',
  cut: 'is partitioned from all others',
} as const;

export type Harm = keyof typeof harms;

/** The fields of the dialog. Only those of the chosen kind count. */
export interface EditFields {
  readonly kind: EditKind;
  readonly node: string;
  readonly harm: Harm;
  /** The duration of the fault; undefined if it is permanent. */
  readonly forMs: number | undefined;
  readonly from: string;
  readonly to: string;
  readonly delayMs: number;
  readonly salt: number;
}

/** Whether the event is a delivered message, which can be dropped or delayed. */
export function isDeliveredMessage({ columns }: TraceWindow, event: number): boolean {
  const place = placeOf(columns.event, event);
  return place > 0 && isMessage(columns, place);
}

/**
 * The request for a branch. A change to a message applies before its event; any other change applies after the event.
 */
export function branchRequest({ columns }: TraceWindow, event: number, fields: EditFields): BranchRequest {
  const editsMessage = fields.kind === 'drop' || fields.kind === 'delay';
  const place = placeOf(columns.event, event);
  const last = editsMessage && place > 0 ? columns.event[place - 1]! : event;
  return { event: last, edits: [editOf(event, fields)] };
}

const microsOf = (ms: number): number => Math.round(ms * 1_000);

function editOf(event: number, fields: EditFields): Edit {
  const { kind, from, to, delayMs, salt } = fields;
  if (kind === 'drop') return { kind, event };
  if (kind === 'delay') return { kind, event, delayUs: microsOf(delayMs) };
  if (kind === 'delay link') return { kind, from, to, delayUs: microsOf(delayMs) };
  return kind === 'reseed' ? { kind, salt } : harmOf(fields);
}

function harmOf({ harm, node, forMs }: EditFields): Edit {
  const forUs = forMs === undefined ? undefined : microsOf(forMs);
  // A pause needs a duration: a permanent one would be a power cut.
  if (harm === 'pause') return { kind: harm, node, forUs: forUs ?? 0 };
  if (harm === 'cut') return { kind: harm, nodes: [node], ...(forUs === undefined ? {} : { forUs }) };
  return { kind: harm, node, ...(forUs === undefined ? {} : { restartAfterUs: forUs }) };
}
