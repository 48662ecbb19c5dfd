/** What the members of one live machine share: who is up, the links between them, and a dock for each carrier. */
import type { CarrierFigures } from '../../../authoring/actors/carrier.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { MachineRoutes } from '../../../kernel/network/machines.ts';
import { Dock } from './dock.ts';
import { LocalLinks } from './local-links.ts';
import type { Member, Members } from './member.ts';

export class LiveMachine {
  readonly #members = new Map<NodeId, Member>();
  readonly local = new LocalLinks(this.#members);
  readonly ways: MachineRoutes;
  /** By their carriers. */
  readonly docks: ReadonlyMap<NodeId, Dock>;

  /** `carriers` are those on this machine. */
  constructor(ways: MachineRoutes, carriers: ReadonlyMap<NodeId, CarrierFigures>) {
    this.ways = ways;
    this.docks = new Map([...carriers].map(([id, figures]) => [id, new Dock(id, figures, ways, this.#members)]));
  }

  get members(): Members {
    return this.#members;
  }

  join(member: Member): void {
    this.#members.set(member.id, member);
    for (const dock of this.docks.values()) dock.joined(member);
    this.local.joined(member.id);
    for (const mate of this.#members.values()) {
      if (mate === member) continue;
      mate.mateJoined(member.id);
      member.mateJoined(mate.id);
    }
  }

  /** `closed` is a graceful end. Does nothing for a node that has left already. */
  leave(member: Member, reason: 'closed' | 'reset'): void {
    if (this.#members.get(member.id) !== member) return;
    this.#members.delete(member.id);
    this.local.left(member.id, reason);
    for (const dock of this.docks.values()) dock.left(member.id, reason);
  }
}
