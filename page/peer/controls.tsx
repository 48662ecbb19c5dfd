/** Controls that all panels use. */
import { useSignal } from '@preact/signals';
import type { ComponentChildren, JSX } from 'preact';
import { capitalized } from '../../src/kernel/text/plain-words.ts';

export interface Action {
  readonly isBusy: boolean;
  /** The reason why the last run failed. */
  readonly problem: JSX.Element | null;
  /** Does nothing while an earlier run is under way. */
  readonly run: (work: () => Promise<unknown>) => void;
  /** A handler for a form. It passes on the trimmed fields that are not empty. */
  readonly submit: (
    work: (fields: Record<string, string>, form: HTMLFormElement) => Promise<unknown>,
  ) => (event: Event) => void;
}

export function useAction(): Action {
  const isBusy = useSignal(false);
  const problem = useSignal('');
  const run: Action['run'] = (work) => {
    if (isBusy.value) return;
    isBusy.value = true;
    problem.value = '';
    void work()
      .catch((error: Error) => (problem.value = error.message))
      .finally(() => (isBusy.value = false));
  };
  const submit: Action['submit'] = (work) => (event) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const fields: Record<string, string> = {};
    new FormData(form).forEach((value, name) => {
      if (typeof value === 'string' && value.trim() !== '') fields[name] = value.trim();
    });
    run(() => work(fields, form));
  };
  const shown =
    problem.value === '' ? null : (
      <p class="bad" role="alert">
        {capitalized(problem.value)}
      </p>
    );
  return { isBusy: isBusy.value, problem: shown, run, submit };
}

export function Panel({
  title,
  children,
}: {
  readonly title: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

export function Field({
  label,
  children,
}: {
  readonly label: string;
  readonly children: ComponentChildren;
}): JSX.Element {
  return (
    <label class="field">
      <small>{label}</small>
      {children}
    </label>
  );
}
