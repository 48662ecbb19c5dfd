/**
 * Replays the host events of live nodes in a re-created run: restored records, link changes and refused frames. No
 * actor requests these events, so the recording gives their times.
 */
import type { InputEvent } from '../../kernel/contract.ts';
import type { DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Chance } from '../chance.ts';
import type { SimNetwork } from '../network/network.ts';
import type { InputIntake } from '../node/intake.ts';
import type { SimNode } from '../node/sim-node.ts';
import type { SimEvent, Timeline } from '../timeline.ts';
import type { Playback } from './playback.ts';
import { peerOfEvent } from './recording.ts';

export interface RecordedEventsParts {
  readonly playback: Playback;
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly network: SimNetwork;
  readonly intake: InputIntake;
}

export class RecordedEvents {
  readonly #parts: RecordedEventsParts;

  constructor(parts: RecordedEventsParts) {
    this.#parts = parts;
  }

  /** Queues the recorded host events of a new incarnation that follow `restored`; disk contents come from this run. */
  inform(node: SimNode, restored: InputEvent, key: DrawKey): void {
    const { timeline, chance, playback } = this.#parts;
    const { incarnation } = node.hosted;
    const told = { kind: 'told', node: node.id, incarnation } as const;
    timeline.push(playback.momentOf(node, restored.type, 0, timeline.now, timeline.now), key, {
      ...told,
      event: restored,
    });
    for (const [index, { at, event }] of playback.toldTo(node).entries()) {
      timeline.push(at, chance.ofNode(node.id, incarnation, 'told', index), { ...told, event });
    }
  }

  /** Tells a node, unless the event is about a node whose incarnation differs now from the recording. */
  tell({ node: id, incarnation, event }: Extract<SimEvent, { kind: 'told' }>, key: DrawKey): void {
    const { nodes, playback, timeline, network, intake } = this.#parts;
    const node = nodes.get(id)!;
    if (!node.up || node.hosted.incarnation !== incarnation) return;
    const peer = peerOfEvent(event);
    if (peer !== undefined) {
      const about = nodes.get(peer);
      if (about === undefined || !playback.isAsRecorded(about, timeline.now)) return;
      if (event.type !== 'sendRefused') network.setLink(id, peer, event.type === 'linkUp');
    }
    intake.inform(node, event, key);
  }
}
