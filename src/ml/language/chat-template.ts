/**
 * Chat templates: Jinja programs that turn messages into the text that an instruction model was trained on
 * (transformers, "Chat templates"). A template comes with the model and is untrusted, so its steps and the sizes of its
 * values are bounded.
 */
import { Environment, Interpreter, Template } from '@huggingface/jinja';
import { groupDigits, truncated } from '../../kernel/text/plain-words.ts';
import { scenarioTime, strftime, type LocalTime } from './local-time.ts';
import { refuse, refusingAs } from './refused.ts';

export interface ChatMessage {
  readonly role: string;
  readonly content: string;
}

const templateCharactersMax = 100_000;
const stepsMax = 1_000_000;
/** The lengths of all texts and lists that one rendering evaluates, together. */
const itemsMax = 64_000_000;
/** An item of a list takes more memory than a character. */
const itemsPerListItem = 16;
/** A template may split a text into a list of its characters. */
const valueCharactersMax = 2_000_000;
const rangeMax = 10_000;

type Statement = { readonly type: string };
type Evaluated = { readonly value: unknown };

/** The library's declarations import each other without file endings, so TypeScript does not find them. */
const LibraryInterpreter: new (environment: unknown) => {
  run(program: unknown): Evaluated;
  evaluate(statement: Statement | undefined, environment: unknown): Evaluated;
} = Interpreter;

class BoundedInterpreter extends LibraryInterpreter {
  #steps = 0;
  #items = 0;

  override evaluate(statement: Statement | undefined, environment: unknown): Evaluated {
    this.#steps += 1;
    if (this.#steps > stepsMax) refuse(`the chat template takes more than ${groupDigits(stepsMax)} steps`);
    const result = super.evaluate(statement, environment);
    const { value } = result;
    if (typeof value === 'string') this.#items += value.length;
    // Naming a list costs nothing, and templates name the list of messages for every message.
    else if (Array.isArray(value) && statement?.type !== 'Identifier') this.#items += value.length * itemsPerListItem;
    const isTooLong = typeof value === 'string' && value.length > valueCharactersMax;
    if (isTooLong || this.#items > itemsMax) refuse('the chat template builds too much text');
    return result;
  }
}

function boundedRange(first: number, second?: number, step = 1): number[] {
  const [from, to] = second === undefined ? [0, first] : [first, second];
  const length = Math.ceil((to - from) / step);
  if (!(length <= rangeMax)) refuse(`the chat template counts through more than ${groupDigits(rangeMax)} numbers`);
  return Array.from({ length }, (_, index) => from + index * step);
}

const globals = {
  true: true,
  false: false,
  none: null,
  True: true,
  False: false,
  None: null,
  range: boundedRange,
  raise_exception: (reason: unknown): never =>
    refuse(`the chat template refuses these messages: ${truncated(String(reason), 300)}`),
};

/** The text after which the assistant answers. `specialTokens` has variables such as `bos_token`. */
export function renderChat(
  template: string,
  messages: readonly ChatMessage[],
  specialTokens: Readonly<Record<string, string>>,
  now: LocalTime = scenarioTime,
): string {
  if (template.length > templateCharactersMax) {
    refuse(`the chat template has more than ${groupDigits(templateCharactersMax)} characters`);
  }
  return refusingAs('the chat template fails', () => {
    const environment = new Environment();
    const variables = {
      ...globals,
      ...specialTokens,
      messages,
      tools: null,
      documents: null,
      add_generation_prompt: true,
    };
    for (const [name, value] of Object.entries(variables)) environment.set(name, value);
    environment.set('strftime_now', (format: unknown) => strftime(String(format), now));
    return String(new BoundedInterpreter(environment).run(new Template(template).parsed).value);
  });
}
