/** Messages between a run and the processes of its nodes, over Node's IPC channel to a forked child. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Abort } from '../../kernel/verdicts/aborts.ts';
import type { NodeOrder, NodeReport, Standing } from '../../live/node/host/orders.ts';
import type { NodeVitals } from './vitals.ts';

/** To a process. The first one names the network; secrets travel here and never as command-line arguments. */
export type ToNodeProcess =
  | {
      readonly kind: 'host';
      readonly networkFile: string;
      readonly folder: string;
      readonly pack: number;
      readonly isSoaked: boolean;
    }
  | { readonly kind: 'measure'; readonly collects: boolean }
  | { readonly kind: 'start'; readonly node: NodeId; readonly secret: Uint8Array; readonly standing: Standing }
  | { readonly kind: 'order'; readonly node: NodeId; readonly order: NodeOrder }
  | { readonly kind: 'kill'; readonly node: NodeId }
  | { readonly kind: 'stop'; readonly node: NodeId }
  | { readonly kind: 'leave' };

export type FromNodeProcess =
  /** The process knows its network, and can host nodes. */
  | { readonly kind: 'ready' }
  | { readonly kind: 'report'; readonly node: NodeId; readonly report: NodeReport }
  /** `heardAt` is when the process got the request, before it measured anything. */
  | { readonly kind: 'measured'; readonly heardAt: Micros; readonly vitals: NodeVitals }
  /** An order to start, kill or stop a node has been carried out; `words` is the error message, or empty on success. */
  | { readonly kind: 'done'; readonly node: NodeId; readonly words: string; readonly abort?: Abort | undefined };
