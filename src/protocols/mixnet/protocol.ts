/** The mixnet protocol: Loopix (Piotrowska et al., USENIX Security 2017) without providers, over Sphinx packets. */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { mixnetMeasures } from './anonymity/measures.ts';
import { mixnetInvariants, mixnetPhrases } from './invariants.ts';
import { mixnetMessages } from './messages.ts';
import { mixnetSection } from './options.ts';

export const mixnetProtocol = defineProtocol({
  name: 'mixnet',
  about: 'Packets of one size cross layers of mixes, which delay each at random, among cover traffic.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes, as long as each layer keeps a mix; while the directory is down, keys do not change',
    byzantine:
      'mixes and clients may replay, change and invent packets; the directory is trusted to show all nodes the same keys',
    liars: ['mix', 'mix-client'],
  },
  messages: mixnetMessages,
  records: {
    'mix-epoch-began':
      'the directory began an `epoch`, and says the public options `layers`, `delay` and `mixLoopEvery`',
    'mix-key-erased': 'a node erased a `key`; `isRetired` says whether because its replay tags were damaged',
    'mix-key-renewed': 'a mix made a successor for a `key` that had accepted so many `packets`',
    'mix-tags-restored': 'a mix started, with the replay tags of so many `keys` from its disk',
    'mix-packet-sent':
      'a node sent a `packet` of its own `to` a mix; `carries` says what, and `attempt` counts those of a message',
    'mix-forwarded': 'a `packet` left a mix `as` another, `to` a node',
    'mix-disclosed': 'a corrupt mix told the observer that a `packet` left it `as` another',
    'mix-message-written': 'a client queued the message `id` `to` another client; `text` is empty unless it is made up',
    'mix-message-received': 'a client received the message `id` for the first time, with its `text`',
    'mix-message-answered': 'a client received the reply to its message `id`, with its `text`',
    'mix-message-abandoned': 'the message `id` had no reply within its lifetime',
    'mix-suspected': 'a node lost too many loops or messages in a row through a `mix`',
    'mix-trusted-again': 'a loop or message came through a suspected `mix`',
    'mix-link-seen': 'the observer of all links saw a packet: `from`, `to`, `sentAt`, `arrivedAt` and `bytes`',
  },
  section: mixnetSection,
  invariants: mixnetInvariants,
  phrases: mixnetPhrases,
  measures: mixnetMeasures,
});
