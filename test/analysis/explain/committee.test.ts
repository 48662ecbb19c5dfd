/**
 * A bug planted in the real aggregator: it counts an old update for the round that is open, and that is what is told.
 */
import { expect, it } from 'vitest';
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import { builtinRoles } from '../../../src/actors/registry.ts';
import { systems } from '../../../src/actors/systems.ts';
import { explain, type Explanation } from '../../../src/analysis/explain/explain.ts';
import { findSubject } from '../../../src/analysis/explain/subject.ts';
import { startBackends } from '../../../src/compute/backends.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';
import { writeScenario } from '../../end-to-end/scenario-files.ts';
import { altered, withActions } from '../../support/actors/altered-actions.ts';
import { systemsOf } from '../../support/actors/systems-of.ts';
import { honestActions } from '../../support/committee/aggregator-actions.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const text = `name: overtaken
about: Two slow workers answer after their rounds have closed.
nodes: { bootstrap: 2, aggregator: 1, worker: 6, client: 1 }
training: { model: bowl, rounds: 6, quorum: 30%, roundTimeout: 200ms, retryAfter: 30ms }
network: { profile: wan, loss: 0% }
faults:
  - { id: slow, at: 0s, slow: { nodes: { worker: 2 }, factor: 5000 } }
expect:
  - sometimes: a round closed without full attendance
limits: { virtualTime: 30s }
`;

/** An aggregator that takes whatever comes for the open round. */
const forgiving = withActions(aggregator, {
  receiveUpdate: altered(honestActions.receiveUpdate, (honestly, { context, event }) =>
    honestly({
      context,
      event:
        event.type === 'UpdateSubmitted'
          ? { ...event, message: { ...event.message, round: context.openRound } }
          : event,
    }),
  ),
});

/** The first run in which the bug shows: about one in three does. */
async function firstFailure(): Promise<Explanation> {
  const file = writeScenario(temporaryFolder(), text);
  const registry = createRegistry(
    systemsOf(builtinRoles.map((role) => (role.name === 'aggregator' ? forgiving : role))),
  );
  const signal = new AbortController().signal;
  for (let seed = 1; seed <= 40; seed += 1) {
    const found = await findSubject({ path: file, overrides: [], systems, seed, dataFolder: undefined });
    if (found.kind !== 'found') throw new Error(JSON.stringify(found));
    const { scenario, files } = found.subject;
    const answer = await explain({ scenario, registry, files, trials: new TrialRunner(), depth: 4, signal });
    if (answer.kind === 'told') return answer.explanation;
  }
  throw new Error('the bug showed in none of 40 runs');
}

it('the late update is in the cut, with the round that it was made for, and the cut is a small share', async () => {
  await startBackends();
  const { finding, cut, ancestors } = await firstFailure();
  expect(finding.property).toBe('every counted update was sent for that round by an admitted worker, once');
  const counting = cut.steps.find(({ step, detail }) => {
    const madeFor = /^UpdateSubmitted round=(\d+)/u.exec(detail?.given ?? '')?.[1];
    const counted = detail?.records.find(({ kind }) => kind === 'update-counted');
    if (step.node !== 'aggregator-00' || madeFor === undefined || counted === undefined) return false;
    return Number(madeFor) < Number(counted.data['round']);
  });
  expect(counting).toBeDefined();
  const sent = cut.edges.find(({ to, kind }) => to === counting!.step.sequence && kind === 'message');
  expect(cut.steps.find(({ step }) => step.sequence === sent!.from)?.step.node).toBe(counting!.sender);
  expect(cut.steps.length).toBeLessThan(ancestors / 15);
});
