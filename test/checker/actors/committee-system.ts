/**
 * The shipped committee as a checked system: one client, one aggregator, two workers and a bootstrap,
 * one round. Tasks answer what they compute in a run, since one input has one result.
 */
import { builtinRoles } from '../../../src/actors/registry.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { frameBytesToSign } from '../../../src/authoring/protocols/signed-frames.ts';
import type { CheckedSystem, SystemView, PlainTaskAnswer } from '../../../src/checker/actors/system.ts';
import { runTask } from '../../../src/compute/inline-runner.ts';
import { SimulatedIdentities } from '../../../src/crypto/simulated-identities.ts';
import { assert, present } from '../../../src/kernel/assert.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { gunzipData } from '../../../src/platform/gunzip.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { prepare } from '../../../src/scenario/prepare.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';
import { openScenario, resolveScenario } from '../../../src/scenario/resolve.ts';
import { systemsOf } from '../../support/actors/systems-of.ts';

const words = `
name: small-committee
about: One round of the smallest committee.
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: {
  model: bowl, rounds: 1, quorum: 100%, roundTimeout: off, joinTimeout: off, heartbeatEvery: off, suspectAt: off,
  followEvery: off,
}
membership: { announceEvery: off, presenceTimeout: off, exchangeEvery: off }
expect:
  - sometimes: the committee took a checkpoint
`;

const clientIsDone = (view: SystemView): boolean =>
  (view.chart('client-00')?.value as { asking?: unknown } | undefined)?.asking === 'done';

/**
 * The committee's nodes as a run configures them, and what they need of the world. `planted` take the place of shipped
 * roles.
 */
export function smallCommittee(
  more: Pick<CheckedSystem, 'budgets' | 'crashing'>,
  planted: readonly RoleDefinition[] = [],
): CheckedSystem {
  const roles = builtinRoles.map((role) => planted.find(({ name }) => name === role.name) ?? role);
  const registry = createRegistry(systemsOf(roles));
  const opened = openScenario(words, 'small-committee.yaml');
  assert(opened.kind === 'opened', 'the words are YAML');
  const resolution = resolveScenario(opened.root, registry);
  assert(resolution.kind === 'resolved', () => JSON.stringify(resolution));
  const blobs = new BlobStore(sha256Node);
  const identities = new SimulatedIdentities({ seed: 1, sha256: sha256Node, scheme: ed25519Node });
  const publicKeyOf = (node: string) => identities.publicKeyOf(node);
  const supplies = { files: new Map(), gunzip: gunzipData, sha256: sha256Node, publicKeyOf };
  const { specifications } = prepare(resolution.scenario, registry, supplies, blobs);
  const tasks = new Map(builtinRoles.flatMap((role) => role.tasks).map((task) => [task.name, task]));
  const answers =
    (name: string) =>
    (input: Parameters<typeof runTask>[1]): readonly PlainTaskAnswer[] => {
      const answer = runTask(present(tasks.get(name), name), input, blobs);
      return ['refused' in answer ? { failed: answer.refused } : answer];
    };
  return {
    nodes: specifications,
    network: 'ordered',
    ...more,
    predicates: [{ name: 'the client has its model', kind: 'sometimes', holds: clientIsDone }],
    computes: Object.fromEntries([...tasks.keys()].map((name) => [name, answers(name)])),
    // Chance stretches delays only, and a checker has none.
    uniforms: { retry: [0], election: [0], candidacy: [0] },
    sign: (statement) => toHex(identities.signerOf(statement.from).sign(frameBytesToSign(statement))),
  };
}
