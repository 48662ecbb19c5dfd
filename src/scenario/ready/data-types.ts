/** `always: set`, `counter`, `queue` and `read-your-writes`: joins the checkers of checker/ready to a scenario. */
import * as Schema from 'effect/Schema';
import type { RoleDefinition } from '../../authoring/actors/role-definition.ts';
import { ModelRefused } from '../../checker/history/calls.ts';
import { counterChecker } from '../../checker/ready/counter.ts';
import { checkerProperty, type Checker } from '../../checker/ready/history-property.ts';
import { isReading, type DataType, type MappingOptions } from '../../checker/ready/mapping.ts';
import { endsDrain, queueChecker } from '../../checker/ready/queue.ts';
import { sessionTypeOf, setSessionChecker, storeSessionChecker } from '../../checker/ready/read-your-writes.ts';
import { mapRoles, type RoleMapping } from '../../checker/ready/role-mapping.ts';
import { setChecker } from '../../checker/ready/set.ts';
import type { FinalRead } from '../../faults/calls/call-world.ts';
import { operationsOf } from '../../faults/calls/plan.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import {
  CounterOptions,
  QueueOptions,
  SessionOptions,
  SetOptions,
  type ReadyModule,
  type ReadyRequest,
} from '../properties/ready-properties.ts';
import { versionsOf } from '../roles/role-versions.ts';

const rolesOf = ({ scenario, vocabulary }: ReadyRequest): RoleDefinition[] =>
  Object.keys(scenario.nodes).flatMap((role) => versionsOf(vocabulary, role));

function mapScenario(type: DataType, options: MappingOptions, request: ReadyRequest): RoleMapping {
  try {
    return mapRoles(type, options, rolesOf(request));
  } catch (error) {
    throw error instanceof ModelRefused ? new UserMistake(`${request.name}: ${error.message}`) : error;
  }
}

/** The module of a data type whose reads are also its final calls. */
function defineModule<Options extends MappingOptions & { readonly empty?: unknown }, Data, Reading>(
  type: DataType,
  decode: (options: unknown) => Options,
  makeChecker: (mapped: RoleMapping, options: Options) => Checker<Data, Reading>,
): ReadyModule {
  return {
    makeProperty(request) {
      const options = decode(request.options);
      const mapped = mapScenario(type, options, request);
      return checkerProperty(request.name, makeChecker(mapped, options), mapped.mapping, mapped.reader);
    },
    listFinalReads(request) {
      const options = decode(request.options);
      const { mapping, reader } = mapScenario(type, options, request);
      return [...mapping.operations].flatMap(([name, { verb }]): FinalRead[] => {
        if (verb === 'dequeue') return [{ name, until: (end) => endsDrain(end, reader, options) }];
        return isReading(verb) ? [{ name }] : [];
      });
    },
  };
}

/** The code of `always: set`. */
export const set = defineModule('set', Schema.decodeUnknownSync(SetOptions), ({ reader }, options) =>
  setChecker(reader, options),
);

/** The code of `always: counter`. */
export const counter = defineModule('counter', Schema.decodeUnknownSync(CounterOptions), ({ reader }, options) =>
  counterChecker(reader, options),
);

/** The code of `always: queue`. */
export const queue = defineModule('queue', Schema.decodeUnknownSync(QueueOptions), ({ reader, mapping }, options) =>
  queueChecker(reader, options, mapping),
);

/** The code of `always: read-your-writes`. */
export const readYourWrites: ReadyModule = {
  makeProperty(request) {
    const options = Schema.decodeUnknownSync(SessionOptions)(request.options);
    const operations = rolesOf(request).flatMap((role) => Object.keys(operationsOf(role)));
    const type = sessionTypeOf(options, operations);

    const foreign = type === 'set' ? ['write', 'delete', 'cas', 'from', 'to', 'initial'] : ['remove', 'contains'];
    const unused = foreign.find((option) => option in options);
    if (unused !== undefined) throw new UserMistake(`${request.name}: a ${type} has no \`${unused}\`: leave it out`);

    const { mapping, reader } = mapScenario(type, options, request);
    return type === 'set'
      ? checkerProperty(request.name, setSessionChecker(reader, options), mapping, reader)
      : checkerProperty(request.name, storeSessionChecker(reader, options), mapping, reader);
  },
};
