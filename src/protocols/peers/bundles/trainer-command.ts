/**
 * Reads what a trainer's shell command starts, so that a typing mistake is named when the bundle is installed. It reads
 * only the plain words at the beginning, and says nothing about a command whose meaning depends on more.
 */

/** What a command needs in order to start. */
export interface CommandNeeds {
  /** A program of the machine, by its name or its absolute path. */
  readonly program?: string;
  /** A file of the bundle, by its path. */
  readonly file?: string;
}

const plainWord = /^[\w./+-]+$/u;
const assignment = /^(?!PATH=)\w+=[\w./:,+-]*$/u;
const interpreter = /(?:^|\/)(?:python[\d.]*|node|(?:ba)?sh|Rscript|julia|ruby|perl)$/u;
/** Flags of Python that take no value, and may therefore stand before the script. */
const bareFlag = /^-[BOu]+$/u;

function asBundleFile(word: string | undefined): Pick<CommandNeeds, 'file'> {
  if (word === undefined || !plainWord.test(word) || /^[/+-]|\.\./u.test(word)) return {};
  const parts = word.split('/').filter((part) => part !== '' && part !== '.');
  return parts.length === 0 ? {} : { file: parts.join('/') };
}

/** The program and the script of a command such as `python3 -u train.py --fast`. */
export function readCommandNeeds(command: string): CommandNeeds {
  // After these signs, the shell goes on although the first command has failed.
  if (/\||;|\n|(?<![&>])&(?!&)/u.test(command)) return {};
  const words = command.trim().split(/\s+/u);
  const [program, ...rest] = words.slice(words.findIndex((word) => !assignment.test(word)));
  if (program === undefined || !plainWord.test(program)) return {};
  if (program.includes('/') && !program.startsWith('/')) return asBundleFile(program);
  return { program, ...(interpreter.test(program) && asBundleFile(rest.find((word) => !bareFlag.test(word)))) };
}
