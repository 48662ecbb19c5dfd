/** The state of the SuperLink. */
import type { StartInput } from '../../kernel/contract.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Resumption, ToldReply } from '../../protocols/flower/history.ts';
import type { Registration, StoredMessage } from '../../protocols/flower/link-state.ts';
import type { FlowerData } from '../../protocols/flower/observations.ts';
import { flowerOptionsOf, type FlowerOptions } from '../../protocols/flower/options.ts';
import type { ServerDisk, ServerFile, ServerResult, Wait } from '../../protocols/flower/tasks.ts';
import type { FlowerStep } from './step.ts';

export interface LinkContext {
  readonly options: FlowerOptions;
  /** The registered nodes, in the order of Flower's ids. */
  readonly nodes: readonly Registration[];
  /** The messages in the order of their pushes. A message that gets its reply moves to the end. */
  readonly messages: readonly StoredMessage[];
  /** The replies that Python will be told at the next resumption. */
  readonly untold: readonly ToldReply[];
  /**
   * Everything that the ServerApp has been told: `packs` has the older resumptions as blobs, and `history` the later
   * resumptions.
   */
  readonly packs: readonly BlobRef[];
  readonly history: readonly Resumption[];
  /** Python's digest of the ServerApp's inputs and outputs so far. */
  readonly digest: string;
  /** What the ServerApp waits for; null while it runs. */
  readonly wait: Wait | null;
  /** The ids that were online when that wait was fulfilled; null until then. */
  readonly onlineAtWaking: readonly number[] | null;
  /** Whether a node has been shown to the app under two ids and then under a single id, since the app's last push. */
  readonly wasShownTwice?: boolean;
  readonly alarmAtUs: Micros | null;
  /** The open round, the type of its last messages, and the number of its replies without an error. */
  readonly round: { readonly number: number; readonly type: string; readonly replies: number };
  /** In a hunt: the last round with messages, and how many batches it has had. */
  readonly batches?: { readonly round: number; readonly count: number };
  /** With `serverRestarts`: what the server has started with, and the files that it has now. */
  readonly disk?: ServerDisk;
  readonly files?: readonly ServerFile[];
  /** A result whose `saves` are not all on the disk yet. */
  readonly saving?: ServerResult | null;
  /** When this incarnation began. It is added to `mono`, so that the app's clock continues after a restart. */
  readonly startUs?: Micros;
  /** Null until the ServerApp has ended. */
  readonly end: FlowerData['flower-ended'] | null;
}

export type LinkStep = FlowerStep<LinkContext>;

/** When the ServerApp starts. The SuperNodes that start with the link have registered by then. */
const serverStartUs: Micros = 2_000_000;

/** The state before any node has registered. */
export function firstContext({ config, incarnation }: StartInput): LinkContext {
  return {
    options: flowerOptionsOf(config),
    ...(flowerOptionsOf(config).serverRestarts === true && { disk: { life: incarnation, files: [] } }),
    nodes: [],
    messages: [],
    untold: [],
    packs: [],
    history: [],
    digest: '',
    wait: { untilUs: serverStartUs, ids: [], onChange: false, place: 'its start' },
    onlineAtWaking: null,
    alarmAtUs: null,
    round: { number: 0, type: '', replies: 0 },
    end: null,
  };
}

/** The nodes that are online, in the order of their ids. */
export function listOnline({ nodes }: LinkContext): Registration[] {
  return nodes.filter(({ status }) => status === 'online');
}

/** The registration with one of Flower's ids. */
export function findNode({ nodes }: LinkContext, nodeId: number): Registration | undefined {
  return nodes.find((registration) => registration.nodeId === nodeId);
}
