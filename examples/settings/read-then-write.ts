/** The calls of a client that reads a key, and then writes its own name after what it has read. */
import type { CallGenerator } from 'orrery';
import type { store } from '../kv-store/store.ts';

export const generate: CallGenerator<typeof store> = ({ client, last, pick }) => {
  if (last?.name !== 'get' || last.outcome !== 'answered') return { name: 'get', input: { key: pick(['a', 'b']) } };
  return { name: 'put', input: { key: last.input.key, value: `${last.result ?? ''} ${client}` } };
};
