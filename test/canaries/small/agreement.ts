/** The property of the small systems whose copies may differ for a while. */
import { always, irrelevant, protocol, Schema, violated, type Fact } from 'orrery';

/** Each copy observes `held` once a second. */
export const copies = protocol('copies', { messages: {}, observations: { held: { content: Schema.String } } });

/** Faults and writes have ended seconds before. */
const settledMicros = 12_000_000;

export const agreement = always('the copies agree after 12 s', {
  protocol: copies,
  memory: { first: null as { content: string; fact: Fact } | null },
  on: {
    held({ content }, { memory, fact, at }) {
      if (at < settledMicros) return irrelevant;
      const latest = { content, fact: fact(`holds ${content}`) };
      memory.first ??= latest;
      return content === memory.first.content || violated('two copies differ', memory.first.fact, latest.fact);
    },
  },
});
