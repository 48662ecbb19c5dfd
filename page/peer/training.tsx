/** Training with peers: data set, start and stop, curves, gradient and model. */
import { useSignal } from '@preact/signals';
import type { JSX } from 'preact';
import { shortName, type Distribution, type Training } from '../../src/apps/peers/views.ts';
import { capitalized, counted, groupDigits } from '../../src/kernel/text/plain-words.ts';
import { Field, Panel, useAction } from './controls.tsx';
import { base64Of, download } from './files.ts';
import { call, type View } from './state.ts';

const fileIn = (form: HTMLFormElement): File | undefined =>
  form.querySelector<HTMLInputElement>('[type=file]')!.files![0];

function Curve({
  training,
  measure,
}: {
  readonly training: Training;
  readonly measure: 'accuracy' | 'loss';
}): JSX.Element | null {
  const points = training.curve.map((point) => ({ round: point.round, value: point[measure] }));
  const [first, last] = [points[0], points.at(-1)];
  if (first === undefined || last === undefined) return null;
  const end = Math.max(last.round, first.round + 1);
  const top = measure === 'accuracy' ? 1 : Math.ceil(Math.max(0.1, ...points.map(({ value }) => value)) * 5) / 5;
  const text = (value: number): string =>
    measure === 'accuracy' ? `${+(value * 100).toFixed(1)} %` : `${+value.toPrecision(3)}`;
  const y = (value: number): number => 70 - (62 * value) / top;
  const places = points.map(
    ({ round, value }) => `${42 + (262 * (round - first.round)) / (end - first.round)},${y(value)}`,
  );
  const label = `${capitalized(measure)} by round, from ${text(first.value)} to ${text(last.value)}`;
  return (
    <figure>
      <figcaption>
        <small>{capitalized(measure)}</small> <b>{text(last.value)}</b>
      </figcaption>
      <svg class={measure} viewBox="0 0 310 88" role="img" aria-label={label}>
        {[0, top / 2, top].map((value) => (
          <g key={value} transform={`translate(0 ${y(value)})`}>
            <line x1={42} x2={304} />
            <text x={36} y={4} text-anchor="end">
              {text(value)}
            </text>
          </g>
        ))}
        <text x={42} y={85}>
          round {first.round}
        </text>
        <text x={304} y={85} text-anchor="end">
          {end}
        </text>
        <polyline points={places.join(' ')} />
        <polyline class="last" points={`${places.at(-1)} ${places.at(-1)}`} />
      </svg>
    </figure>
  );
}

function distributionText({ shards, notes }: Distribution): string {
  const sentences = shards.map(
    ({ peer, samples, delivered }) =>
      `${shortName(peer)}: ${counted(samples, 'sample')} ${delivered ? 'delivered' : 'not delivered'}.`,
  );
  return [...sentences, ...notes].join(' ');
}

export function TrainingPanel({ training, work, list }: View): JSX.Element {
  const { isBusy, problem, run, submit } = useAction();
  const note = useSignal('');
  const { phase, round, rounds, dataset, workers, parameters } = training;
  const distribute = submit(async (fields, form) => {
    const file = fileIn(form);
    const { peers: _, ...options } = fields;
    const peers = new FormData(form).getAll('peers');
    const table = file && { ...options, csv: await base64Of(file) };
    const input = { ...table, ...(peers.length > 0 && { peers }) };
    note.value = distributionText(await call<Distribution>('dataset.distribute', input));
  });
  const startOrStop = submit((fields) => {
    note.value = '';
    return phase === 'running' ? call('training.stop') : call('training.start', { rounds: Number(fields['rounds']) });
  });
  const submitGradient = submit(async (_, form) => {
    const taken = await call<{ round: number }>('gradient.submit', { safetensors: await base64Of(fileIn(form)!) });
    note.value = `The gradient counts in round ${taken.round}.`;
  });
  const save = (): void =>
    run(async () => download('model.safetensors', (await call<{ safetensors: string }>('model.get')).safetensors));
  return (
    <Panel title="Training">
      <p role="status">
        <span class={`badge ${phase === 'running' ? 'good' : 'quiet'}`}>{phase}</span>{' '}
        {phase !== 'idle' && `round ${round} of ${rounds}, ${counted(workers.length, 'worker')}`}
      </p>
      {training.problem !== null && <p class="alert">{capitalized(training.problem)}</p>}
      {work.rounds > 0 && <small>This node has trained {counted(work.rounds, 'round')} for its peers.</small>}
      <Curve training={training} measure="accuracy" />
      <Curve training={training} measure="loss" />
      <details open={dataset === null}>
        <summary>Data set: {dataset ?? 'none yet'}</summary>
        <form onSubmit={distribute} aria-busy={isBusy}>
          <Field label="CSV file (without one: built-in digits)">
            <input type="file" />
          </Field>
          {list.peers
            .filter(({ introduced }) => !introduced)
            .map(({ name }) => (
              <label key={name} class="row">
                <input type="checkbox" name="peers" value={name} />
                <small>Send rows to {shortName(name)}</small>
              </label>
            ))}
          <div class="row ends">
            <Field label="Label column (optional)">
              <input name="label" />
            </Field>
            <button>Distribute</button>
          </div>
        </form>
      </details>
      <form class="row ends" onSubmit={startOrStop} aria-busy={isBusy}>
        <Field label="Rounds">
          <input name="rounds" type="number" required min={1} defaultValue="10" />
        </Field>
        <button class="primary" disabled={dataset === null}>
          {phase === 'running' ? 'Stop' : 'Start'}
        </button>
        <button type="button" disabled={parameters === 0} onClick={save}>
          Save model
        </button>
      </form>
      {parameters > 0 && (
        <details>
          <summary>Submit a gradient</summary>
          <form class="row ends" onSubmit={submitGradient} aria-busy={isBusy}>
            <Field label={`Safetensors, ${groupDigits(parameters)} numbers`}>
              <input type="file" required />
            </Field>
            <button>Submit</button>
          </form>
        </details>
      )}
      {note.value !== '' && <small role="status">{note.value}</small>}
      {problem}
    </Panel>
  );
}
