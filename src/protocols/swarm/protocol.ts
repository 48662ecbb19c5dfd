/** The protocol of a swarm: peers train one model without a server. docs/systems/swarm/README.md describes it. */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { deliveryRecords, localLearnerOutcome } from '../learning/learner/delivery.ts';
import { learnerMeasures, learnerRecords } from '../learning/learner/observations.ts';
import { everySiteServed } from '../learning/training/site-delivery.ts';
import { swarmInvariants, swarmPhrases } from './invariants.ts';
import { swarmMessages } from './messages.ts';
import { swarmSection } from './options.ts';

export const swarmProtocol = defineProtocol({
  name: 'swarm',
  about: 'Peers train one model by synchronous steps or by DiLoCo, and those that fall behind take the best state.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash:
      'any peers; training goes on wherever enough of them reach each other, and the state of most samples wins a fork',
    byzantine: 'as many peers as byzantine gives cannot plant a false state; they can stall the others',
    liars: ['swarm-peer'],
  },
  messages: swarmMessages,
  records: {
    ...learnerRecords,
    ...deliveryRecords,
    'swarm-started': 'a peer made the first state, with its `digest`',
    'swarm-trained': 'a peer took `steps` in a `round`, at a `speed` in samples a second',
    'swarm-stepped':
      'a member of a `group` went from the state `before` to that of a `round`; `isWhole` if it got every part',
    'swarm-state-taken':
      'a peer took the state of a `round` `from` the shares, its disk or a peer; it `yields` if its own lacked vouchers',
    'swarm-state-missed': 'a peer got no better state `from` the peer that it asked, and says why in `words`',
    'swarm-went-back':
      'too few peers held the state of a peer, so it went back `to` the round before or to the checkpoint',
    'swarm-peer-rested': 'a task of a peer failed, and the others go on without it until it tries again',
    'swarm-peer-left': 'the tasks of a peer failed too often, as it says in `words`',
    'swarm-charge-lost': "a site's training failed after its noisy `steps` were charged",
    'swarm-stopped': 'too few sites can train, so a peer ends with the state of this `round`, for a `reason`',
    'swarm-lingered': 'a peer that has the last state stays for living peers that are `unfinished`',
    'swarm-finished':
      'a peer ended with the state of the last `round`, with its `digest`, or of an earlier one if it `stopped`',
  },
  section: swarmSection,
  invariants: swarmInvariants,
  phrases: [...swarmPhrases, everySiteServed],
  measures: learnerMeasures,
  outcome: localLearnerOutcome('swarm', { warnsOfStop: true }),
});
