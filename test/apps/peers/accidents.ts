/** The commands of apps/peers, for test/end-to-end/accidents. */
import { below } from '../../end-to-end/accidents/inputs.ts';
import type { Commands } from '../../end-to-end/accidents/of-systems.ts';

export const commands: Commands = {
  readers: [
    ...below('peer', 'page, status, list, ping, nearest, locate, disconnect, remove, key-exchange, chat, encryption'),
    ...below('peer', 'proxy, dataset, training, gradient, work, bundle send, bundle remove'),
    ...below('peer', 'bundle install, bundle uninstall'),
  ],
  delegates: { chat: 'peer start' },
  writers: [{ line: 'peer start --data alice --listen 127.0.0.1:0', until: /^invitation=/mu }],
};
