/** The coordinator's three nodes of federated rounds in one process, which costs a third as much to start. */
import type { User } from './user.ts';

const members = ['aggregator-00', 'bootstrap-00', 'client-00'];

/** The value of a scenario's key `machines`. */
export const machines: readonly (readonly string[])[] = [members];

/** Starts the machine of a deployment in the folder `net`, and waits until all its nodes listen. */
export async function startHub(coordinator: User): Promise<ReturnType<User['start']>> {
  const hub = coordinator.start(`node --config net/127.0.0.1/${members[0]}/node.yaml`);
  await hub.waitFor(new RegExp(`(?:listening on.*?){${members.length}}`, 'su'));
  return hub;
}
