/** Fits printed commands and advice to the shell of the user's operating system. This module also runs in browsers. */
import { posixShellWord } from '../kernel/text/plain-words.ts';

/** Whether this is Node on Windows itself. In WSL, Node runs on Linux. */
export function isWindows(): boolean {
  return globalThis.process?.platform === 'win32';
}

/** The remedy for whatever needs a POSIX shell or POSIX signals. */
export const wslRemedy = 'install and run Orrery in WSL (Windows Subsystem for Linux)';

/** One word of a command that the user is to paste, quoted if the user's shell would read it otherwise. */
export function shellWord(word: string): string {
  return isWindows() ? windowsShellWord(word) : posixShellWord(word);
}

/**
 * Double quotes are the only ones that cmd.exe and PowerShell share, and both take `""` for a quote inside them. A
 * program reads the backslashes before a quote in pairs, so these are doubled. No spelling that both shells accept
 * protects `$` and backticks from PowerShell, or `%NAME%` from cmd.exe.
 */
function windowsShellWord(word: string): string {
  // Unlike a POSIX shell, PowerShell gives a meaning to `,` and `@`.
  if (/^[A-Za-z0-9_./:=%+-]+$/u.test(word)) return word;
  const withDoubledBackslashes = word.replaceAll(/\\+(?="|$)/gu, '$&$&');
  return `"${withDoubledBackslashes.replaceAll('"', '""')}"`;
}
