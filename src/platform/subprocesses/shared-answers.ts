/** The temporary folder in which the Pythons of one hunt share answers (orrery_trainer/flower_app/shared_answers.py). */
import { temporaryPlace, type TemporaryPlace } from '../guard.ts';

let isSharing = false;
let own: TemporaryPlace | undefined;
let ofParent: string | undefined;

/** Lets the Python projects that start from now on share their answers. */
export function startSharingAnswers(): void {
  isSharing = true;
}

/** Removes the shared answers. Later processes compute their own. */
export function stopSharingAnswers(): void {
  own?.remove();
  own = undefined;
  isSharing = false;
}

/** The folder of shared answers, if a project has opened it. */
export const findSharedAnswers = (): string | undefined => ofParent ?? own?.path;

/** The folder of shared answers, which the first call makes; undefined if nothing is shared. */
export function openSharedAnswers(): string | undefined {
  try {
    if (isSharing) own ??= temporaryPlace('answers');
  } catch {
    // Each process then keeps its own answers.
  }
  return findSharedAnswers();
}

/** Lets a worker process use the folder that its parent's first message names. */
export function joinSharedAnswers({ sharedAnswers }: { readonly sharedAnswers?: string }): void {
  ofParent = sharedAnswers;
}
