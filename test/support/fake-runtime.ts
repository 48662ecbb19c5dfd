/** Makes a child process of Node report another operating system or runtime, so that tests reach the code for those. */

/** The flag of Node that runs these statements before the program. */
export const preloadFlag = (code: string): string =>
  `--import=data:text/javascript,${encodeURIComponent(code).replaceAll("'", '%27')}`;

/** Windows as far as JavaScript sees it: its name, and an error for the signals that it lacks. */
export const asWindows = `
  import { ChildProcess } from 'node:child_process';
  Object.defineProperty(process, 'platform', { value: 'win32' });
  const { kill } = ChildProcess.prototype;
  ChildProcess.prototype.kill = function (signal) {
    if (signal === 'SIGSTOP' || signal === 'SIGCONT') throw new TypeError('Unknown signal: ' + signal);
    return kill.call(this, signal);
  };`;
