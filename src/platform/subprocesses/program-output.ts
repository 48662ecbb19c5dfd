/** What a user's program printed or failed with, as Orrery shows it. */
import { basename } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { printable } from '../../kernel/text/plain-words.ts';

const lineLengthMax = 300;

/** The distributions of common Python modules that are named otherwise. */
const distributions: ReadonlyMap<string, string> = new Map(
  Object.entries({
    PIL: 'pillow',
    sklearn: 'scikit-learn',
    skimage: 'scikit-image',
    cv2: 'opencv-python',
    yaml: 'pyyaml',
    bs4: 'beautifulsoup4',
    dateutil: 'python-dateutil',
    dotenv: 'python-dotenv',
    hydra: 'hydra-core',
    pkg_resources: 'setuptools',
  }),
);

/** The lines that are not blank, without colours and of a bounded length. */
export function linesOf(output: string): string[] {
  const lines = stripVTControlCharacters(output)
    .replaceAll('\t', '    ')
    .split(/[\r\n]+/u);
  return lines
    .filter((line) => line.trim() !== '')
    .map((line) => printable(line.trimEnd().slice(0, lineLengthMax)).toWellFormed());
}

/** The end of a message, which says how to get the module that `output` misses. It is empty if none is missed. */
export function adviceOnModule(output: string): string {
  // Python names the error in its last line. An earlier one may be a warning about an optional module.
  const python = /No module named '?(\w{1,100})(\.?)/u.exec(linesOf(output).at(-1) ?? '');
  if (python === null) {
    const name = /Cannot find (?:package|module) '((?:@[\w.-]{1,100}\/)?\w[\w.-]{0,100})/u.exec(output)?.[1];
    return name === undefined ? '' : `. Install it: npm install ${name}`;
  }
  const [, module = '', dot] = python;
  if (module === 'orrery_trainer') {
    return '. Keep the PYTHONPATH that Orrery sets, or install its folder sdk/python with pip';
  }
  // A missing submodule belongs to a package that is there, in another version.
  const command = `pip install ${dot === '' ? '' : '--upgrade '}${distributions.get(module) ?? module}`;
  return `. Unless it is a file of yours, install it for the Python of this command: ${command}`;
}

/**
 * Divides the output of a project's Python where `faulthandler` reports a crash. `place` is the innermost line of the
 * project in that report.
 */
export function splitAtCrash(output: string): { readonly before: string; readonly place?: string } {
  const start = output.search(/Fatal Python error: (?:Aborted|Segmentation|Bus|Illegal|Floating)/u);
  if (start < 0) return { before: output };

  const frame = /\/orrery-flower-\w+\/(?:up\/)*project\/([^"\n]+)", line (\d+)/u.exec(output.slice(start));
  return { before: output.slice(0, start), ...(frame && { place: printable(`${frame[1]}:${frame[2]}`) }) };
}

/** The innermost line of the user's in the last stack that `faulthandler` has printed, such as `train.py:12`. */
export function findWaitingLine(output: string): string | undefined {
  const start = output.lastIndexOf('Stack (most recent call first):');
  if (start < 0) return undefined;

  for (const [, path = '', line] of output.slice(start).matchAll(/File "([^"<\n]+)", line (\d+)/gu)) {
    if (!/\/(?:lib\d*\/python[\d.]*t?|orrery_trainer)\//u.test(path)) return printable(`${basename(path)}:${line}`);
  }
  return undefined;
}
