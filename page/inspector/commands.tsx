/** The commands of one step, in order; a sent message links to its arrival. */
import type { JSX } from 'preact';
import { withTimerNames } from '../../src/kernel/node/timer-names.ts';
import { abridged } from '../../src/kernel/text/plain-words.ts';
import { logKind } from '../../src/kernel/user-code/program-lines.ts';
import { durationWords } from '../diagram/time-scale.ts';
import { ValueTree } from './value-tree.tsx';
import { isBranch, type Json } from './values.ts';

type Fields = Readonly<Record<string, Json>>;

/** An event that the step caused, to which a command links. */
export interface Effect {
  readonly event: number;
  readonly node: string;
  readonly kind: string;
  readonly isLost: boolean;
}

interface CommandsProps {
  readonly commands: readonly Json[];
  readonly effects: readonly Effect[];
  readonly goTo: (event: number) => void;
}

export function Commands({ commands, effects, goTo }: CommandsProps): JSX.Element {
  const left = [...effects];
  return (
    <section class="commands">
      <h3>
        Commands <small>{commands.length === 0 ? 'none' : commands.length}</small>
      </h3>
      <ol>
        {commands.map((command, index) => {
          const fields = command as Fields;
          const effect = takeEffect(left, fields);
          return (
            <li key={index}>
              <CommandView fields={fields} />
              {effect === undefined ? null : (
                <button type="button" class={effect.isLost ? 'go bad' : 'go'} onClick={() => goTo(effect.event)}>
                  {effect.isLost ? 'lost' : 'arrival'}
                </button>
              )}
            </li>
          );
        })}
      </ol>
    </section>
  );
}

/** A command's summary, expandable if it has details. */
function CommandView({ fields }: { readonly fields: Fields }): JSX.Element {
  const body = bodyOf(fields);
  return isBranch(body) ? (
    <ValueTree name={commandWords(fields)} value={body} />
  ) : (
    <div class="leaf">{commandWords(fields)}</div>
  );
}

/** Removes and returns the first effect that matches a send, so that two equal messages link to two arrivals. */
function takeEffect(effects: Effect[], { type, to, message }: Fields): Effect | undefined {
  if (type !== 'send') return undefined;
  const kind = (message as Fields)['kind'];
  const index = effects.findIndex((effect) => effect.node === to && effect.kind === kind);
  return index < 0 ? undefined : effects.splice(index, 1)[0];
}

/** A trace has only the names; a folded step has the calls. */
const actsOf = ({ acts, calls }: Fields): readonly unknown[] =>
  (acts as readonly string[] | undefined) ?? (calls as readonly Fields[]).map(({ act }) => act);

/** A command in a few words. */
export function commandWords(fields: Fields): string {
  const { type, to, message, id, delayUs, task, key, kind, reason, changes, data } = fields;
  if (type === 'send') {
    return `send ${String((message as Fields)['kind'])} to ${String(to)}${'session' in fields ? ', sealed' : ''}`;
  }
  if (type === 'arm') return `arm ${withTimerNames(String(id))} for ${durationWords(Number(delayUs))}`;
  if (type === 'cancel') return `cancel ${withTimerNames(String(id))}`;
  if (type === 'compute') return `compute ${String(task)} ${String(key)}`;
  if (type === 'save') {
    const others = Array.isArray(changes) ? changes.length - 1 : 0;
    return others > 0 ? `save ${String(key)} and ${others} more` : `save ${String(key)}`;
  }
  if (type === 'record' && kind === logKind) return `print ${abridged(String((data as Fields)['line']), 80)}`;
  if (type === 'record') return `observe ${String(kind)}`;
  if (type === 'reject') return `reject: ${String(reason)}`;
  if (type === 'vault') return `vault: ${actsOf(fields).join(', ')}`;
  if (type === 'answer') return `answer operation ${String(id)}`;
  if (type === 'decline') return `decline operation ${String(id)}: ${String(reason)}`;
  return String(type);
}

/** The details that the summary omits. */
function bodyOf({ type, message, value, changes, data, input, generation, event, calls, result }: Fields): Json {
  if (type === 'arm') return { generation: generation ?? null, event: event ?? null };
  return (
    { send: message, save: changes ?? value, record: data, reject: data, compute: input, vault: calls, answer: result }[
      String(type)
    ] ?? null
  );
}
