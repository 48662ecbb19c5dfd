/** The transports of an open network on loopback. Its roster has no addresses. */
import { onTestFinished } from 'vitest';
import type { NodeId } from '../../../../src/kernel/ids.ts';
import { newStrangerKey, type StrangerKey } from '../../../../src/live/node/open/stranger-keys.ts';
import { openVisit, type Visit, type VisitOptions } from '../../../../src/live/node/open/visit.ts';
import type { TransportOptions } from '../../../../src/live/node/transport/options.ts';
import { LiveNodes, withoutAddresses, type LiveNode } from '../../../support/live/live-nodes.ts';
import { randomBytes } from '../../../support/random.ts';

export const opening = { roles: ['guest', 'helper'], identity: 'a test network' };
export const keyOf = (role: string = 'guest'): StrangerKey => newStrangerKey(role, randomBytes);
export const addressOf = ({ transport }: LiveNode): string => transport.addresses[0]!;

type Changes = Partial<TransportOptions>;

export class OpenNodes {
  readonly #nodes: LiveNodes;

  private constructor(nodes: LiveNodes) {
    this.#nodes = nodes;
  }

  static async of(founders: number): Promise<OpenNodes> {
    return new OpenNodes(await LiveNodes.of('tcp', founders));
  }

  founder(index: number, through?: LiveNode, changes: Changes = {}): Promise<LiveNode> {
    return this.#nodes.start(index, {
      peers: withoutAddresses(this.#nodes.peers),
      open: opening,
      bootstrap: through === undefined ? [] : [addressOf(through)],
      relaying: { serves: false, isServed: false },
      ...changes,
      limits: { bootstrapRetryMs: 300, questionTimeoutMs: 120_000, ...changes.limits },
    });
  }

  async stranger({ id, secret }: StrangerKey, through?: LiveNode, changes: Changes = {}): Promise<LiveNode> {
    const node = await this.founder(0, through, { id, secret, listen: ['/ip4/127.0.0.1/tcp/0'], ...changes });
    return Object.assign(node, { id });
  }

  async visit(address: string, changes: Partial<VisitOptions> = {}): Promise<Visit> {
    const [founders, { signal }] = [withoutAddresses(this.#nodes.peers), new AbortController()];
    const visit = await openVisit({ opening, founders, addresses: [address], signal, ...changes });
    onTestFinished(() => visit.close());
    return visit;
  }
}

/** Sends a frame, again and again as an actor would, and gives the sender that the receiver sees. */
export async function senderSeen(from: LiveNode, to: LiveNode): Promise<NodeId> {
  const before = to.arrived.length;
  const failures = (): number => from.happened.filter((what) => what.startsWith(`down ${to.id}`)).length;
  while (to.arrived.length === before) {
    const failed = failures();
    from.send(to.id, 'hello');
    await Promise.race([to.until(() => to.arrived.length > before), from.until(() => failures() > failed)]);
  }
  return to.arrived.at(-1)!.from;
}
