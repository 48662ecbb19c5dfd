/**
 * A form for any operation, generated from the node's OpenAPI description. It serves the operations that have no panel.
 */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { escapedIn } from '../../src/kernel/text/plain-words.ts';
import { Field, useAction } from './controls.tsx';
import { base64Of, download } from './files.ts';
import { call, request } from './state.ts';

type Shape = Readonly<{
  type?: string;
  description?: string;
  contentEncoding?: string;
  items?: Shape;
  anyOf?: readonly Shape[];
  properties?: Readonly<Record<string, Shape>>;
  required?: readonly string[];
}>;
type Body = Readonly<{ content: { 'application/json': { schema: Shape } } }>;
type Described = Readonly<{ operationId: string; summary: string; requestBody: Body; responses: { 200: Body } }>;

const shapeOf = ({ content }: Body): Shape => content['application/json'].schema;
const isFile = ({ contentEncoding }: Shape): boolean => contentEncoding === 'base64';

function valueOf(shape: Shape, text: string): unknown {
  const { type, items = {} } = shape.anyOf?.[0] ?? shape;
  if (type === 'string') return text;
  if (type === 'array') return text.split(/[\s,]+/u).map((item) => valueOf(items, item));
  try {
    return JSON.parse(text);
  } catch {
    return text; // The node says what it expects.
  }
}

function Form({
  operation: { operationId, summary, requestBody, responses },
}: {
  readonly operation: Described;
}): JSX.Element {
  const { isBusy, problem, submit } = useAction();
  const shown = useSignal('');
  const { properties = {}, required = [] } = shapeOf(requestBody);
  const run = submit(async (fields, form) => {
    shown.value = '';
    const input = Object.fromEntries(
      Object.entries(fields).map(([name, text]) => [name, valueOf(properties[name]!, text)]),
    );
    for (const { name, files } of Array.from(form.querySelectorAll('input'))) {
      if (files?.[0]) input[name] = await base64Of(files[0]);
    }
    const result = { ...(await call(operationId, input)) };
    for (const [name] of Object.entries(shapeOf(responses[200]).properties ?? {}).filter(([, shape]) =>
      isFile(shape),
    )) {
      download(`${operationId.split('.')[0]}.${name}`, result[name] as string);
      delete result[name];
    }
    shown.value = escapedIn(JSON.stringify(result, null, 2));
  });
  return (
    <form onSubmit={run} aria-busy={isBusy} autocomplete="off">
      <small>{summary}</small>
      {Object.entries(properties).map(([name, shape]) => {
        const common = { name, title: shape.description ?? '', required: required.includes(name) };
        const label = common.required ? name : `${name} (optional)`;
        return (
          <Field key={name} label={label}>
            {isFile(shape) ? <input type="file" {...common} /> : <input {...common} />}
          </Field>
        );
      })}
      <button>Run</button>
      {problem}
      {shown.value !== '' && (
        <code class="result" role="status" tabIndex={0}>
          {shown.value}
        </code>
      )}
    </form>
  );
}

export function Console(): JSX.Element {
  const { problem, run } = useAction();
  const operations = useSignal<readonly Described[]>([]);
  const chosen = useSignal('work.stats');
  const load = (): void =>
    run(async () => {
      const { paths } = await request<{ paths: Record<string, { post: Described }> }>('/openapi.json');
      operations.value = Object.values(paths).map(({ post }) => post);
    });
  const operation = operations.value.find(({ operationId }) => operationId === chosen.value);
  return (
    <section aria-label="All operations">
      <details onToggle={load}>
        <summary>Remote work, bundles and more</summary>
        <div class="stack">
          <select
            aria-label="Operation"
            value={chosen.value}
            onChange={({ currentTarget }) => (chosen.value = currentTarget.value)}
          >
            {operations.value
              .map(({ operationId }) => operationId)
              .sort()
              .map((name) => (
                <option key={name}>{name}</option>
              ))}
          </select>
          {operation && <Form key={chosen.value} operation={operation} />}
          {problem}
        </div>
      </details>
    </section>
  );
}
