/** The flags that configure a live node: one for each key of its configuration file, and the file itself. */
import { Option, type Command } from 'commander';
import {
  flagOf,
  nodeKeyNames,
  nodeKeys,
  type NodeKey,
  type NodeKeyName,
} from '../live/service/configuration/node-keys.ts';
import { CommandRefused } from './command-refused.ts';
import { collect } from './shared-options.ts';

function optionOf(name: NodeKeyName): Option {
  const key: NodeKey = nodeKeys[name];
  const isRepeated = key.form === 'addresses' || key.form === 'lines';
  const otherwise = key.default === undefined ? '' : ` (default: ${key.default})`;
  const about = key.about + (isRepeated ? '; may be repeated' : '') + otherwise;
  const option = new Option(`--${flagOf(name)} <${key.form === 'path' ? 'path' : 'value'}>`, about);
  return isRepeated ? option.argParser(collect) : option;
}

/**
 * Adds them to a verb, whose flags are then `NodeFlags` with `config`. They are not checked here, because the
 * configuration is checked as a whole.
 */
export function addNodeOptions(verb: Command): Command {
  verb.option('--config <file>', 'the configuration file, whose keys are the flags below (or ORRERY_NODE_CONFIG)');
  for (const name of nodeKeyNames) verb.addOption(optionOf(name));
  return verb;
}

/**
 * Adds the flags by which a subcommand of `orrery node` finds a running node. The parent has the same flags and takes
 * their values, so read them with `optsWithGlobals`.
 */
export function asksRegistrar(command: Command): Command {
  return refusesNodeOptions(command)
    .option('--config <path>', "the deployment's folder, or the node.yaml of its registrar")
    .option('--control <address>', "the address of the registrar's control server, in place of --config")
    .option('--token-file <path>', 'the file with its token');
}

/** Makes a subcommand of `orrery node` refuse the flags of that verb which it does not declare itself. */
export function refusesNodeOptions(command: Command): Command {
  return command.hook('preAction', () => {
    const own = new Set(command.options.map((option) => option.attributeName()));
    const given = command.optsWithGlobals();
    const idle = nodeKeyNames.find((name) => given[name] !== undefined && !own.has(name));
    if (idle !== undefined) {
      throw new CommandRefused(`--${flagOf(idle)} does not apply to ${command.name()}: leave it out`);
    }
  });
}
