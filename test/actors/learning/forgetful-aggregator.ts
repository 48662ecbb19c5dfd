/** An aggregator with a planted bug: after a restart, it overlooks the configurations in its log. */
import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import { applyRaftOutcome } from '../../../src/actors/learning/aggregator/raft-member.ts';
import { actionsOf, type EventOf } from '../../../src/actors/learning/aggregator/step.ts';
import { defineRole } from '../../../src/authoring/actors/define.ts';
import { restoreMember, turnOf } from '../../../src/protocols/learning/round-commit/committee.ts';
import { followConfiguration } from '../../../src/protocols/raft/configurations.ts';

const { restoreSeat } = actionsOf({
  restoreSeat: (step, event: EventOf<'restored'>) => {
    const { agreement, committee } = step.state;
    const { state, commands } = restoreMember(agreement, event.records, event.damaged, committee, step.mono);
    const ofCheckpoint = turnOf({ ...state, log: [] }, followConfiguration).state;
    applyRaftOutcome(step, { state: { ...ofCheckpoint, log: state.log }, commands });
  },
});

export default defineRole({ ...aggregator, machine: aggregator.machine.provide({ actions: { restoreSeat } }) });
