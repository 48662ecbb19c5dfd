/** The bindings under node:fs, over the machine's files. */
import { openFlags } from '../../machine/files/descriptors.ts';
import { realBinding } from '../../runtime/internals.ts';
import type { Makers, Runtime } from '../../runtime/runtime.ts';
import { setCalls, statCalls } from './attributes.ts';
import { FileCalls } from './calls.ts';
import { descriptorCalls, handleCalls, wholeFileCalls } from './contents.ts';
import { nameCalls, openFolderCalls } from './folders.ts';
import { treeCalls } from './trees.ts';
import { ChangeWatcher, PollingWatcher } from './watching.ts';

function fs(runtime: Runtime): object {
  const calls = new FileCalls(runtime);
  const contents = calls.natives(descriptorCalls(calls));
  return {
    calls,
    FSReqCallback: calls.Request,
    kUsePromises: calls.usePromises,
    ...contents,
    writeBuffer: calls.withContext(contents['writeBuffer']!),
    writeString: calls.withContext(contents['writeString']!),
    ...calls.natives({ ...nameCalls(calls), ...setCalls(calls), ...statCalls(calls) }),
    ...handleCalls(calls),
    ...wholeFileCalls(calls),
    ...treeCalls(calls),
    StatWatcher: class StatWatcher extends PollingWatcher {
      constructor(isBig: boolean) {
        super(runtime, isBig);
      }
    },
  };
}

export const callsOf = ({ library }: Runtime): FileCalls => library.binding<{ calls: FileCalls }>('fs').calls;

let constants: object | undefined;

/** The constants of node:fs, with the flags of Linux on any real system. */
export const fileConstants = (): object =>
  (constants ??= Object.freeze(
    Object.assign(Object.create(null) as object, realBinding('constants')['fs'], openFlags),
  ));

export const fileBindings: Makers = {
  fs,
  fs_dir: (runtime) => openFolderCalls(callsOf(runtime)),
  fs_event_wrap: (runtime) => ({
    FSEvent: class FSEvent extends ChangeWatcher {
      constructor() {
        super(runtime);
      }
    },
  }),
};
