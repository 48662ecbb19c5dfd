import { aggregator } from '../../../src/actors/learning/aggregator.ts';
import { settle } from '../../../src/actors/learning/aggregator/agreement.ts';
import { step } from '../../../src/actors/learning/aggregator/context.ts';
/** An aggregator with a planted bug: after a restart, it overlooks the configurations in its log. */
import { defineRole } from '../../../src/authoring/actors/define.ts';
import { restoreMember, turnOf } from '../../../src/protocols/learning/round-commit/committee.ts';
import { followConfiguration } from '../../../src/protocols/raft/configurations.ts';

const restoreSeat = step((draft, event) => {
  if (event.type !== 'restored') return;
  const { agreement, committee } = draft.context;
  const { state, commands } = restoreMember(agreement, event.records, event.damaged, committee, draft.nowUs);
  const ofCheckpoint = turnOf({ ...state, log: [] }, followConfiguration).state;
  settle(draft, { state: { ...ofCheckpoint, log: state.log }, commands });
});

export default defineRole({ ...aggregator, machine: aggregator.machine.provide({ actions: { restoreSeat } }) });
