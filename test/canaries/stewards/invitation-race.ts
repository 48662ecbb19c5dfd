/**
 * A registrar that checks an invitation when an application arrives, and not again when it signs. A second application
 * that arrives while the first is being saved gets through.
 */
import { decideProposal } from '../../../src/authoring/protocols/roster/acts.ts';
import { plant } from './plant.ts';

export default plant('registrar', (step) => {
  const { roster, networkKey, rosterChanges } = step.state;
  const [first, next, ...later] = rosterChanges;
  if (first?.phase !== 'done' || next?.proposal.kind !== 'redeem') return;

  const { proposal } = next;
  const nodes = roster!.nodes.map((entry) =>
    entry.invitation?.key === proposal.key ? { id: entry.id, invitation: entry.invitation } : entry,
  );
  step.set({ rosterChanges: [first, { ...next, phase: 'deciding' }, ...later] });
  step.act(decideProposal.call({ proposal, roster: { ...roster!, nodes }, networkKey, nowMs: step.wallMs }), [
    'rosterDecided',
  ]);
});
