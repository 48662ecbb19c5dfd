/**
 * What `import { … } from 'orrery'` gives; docs/guides/roles.md shows each in use. Helpers for tests are in
 * `orrery/testing`.
 */

// Protocols, roles, properties and adversaries.
export { protocol, type MessageOf, type Protocol } from './actors/handlers/protocol.ts';
export { role } from './actors/handlers/role.ts';
export type { RoleNode } from './actors/handlers/node.ts';
export { replica } from './actors/handlers/replica.ts';
export { always, eventually, sometimes } from './actors/handlers/property.ts';
export { irrelevant, violated, type Fact, type Property } from './kernel/properties.ts';
export { defineAdversary } from './actors/adversaries/define.ts';
export type { TaskDefinition } from './kernel/tasks.ts';

// Fields of messages, observations and options.
export { Count, Duration, NodeId, Schema, Share, withDefault } from './actors/handlers/fields.ts';

// Roles that write their own chart.
export {
  act,
  answer,
  compute,
  decline,
  defineRole,
  observe,
  raise,
  reject,
  roleSetup,
  save,
  send,
  vault,
  type RoleDefinition,
  type RoleEvent,
} from './actors/define.ts';

// Secrets (docs/guides/vault.md).
export {
  ActRefused,
  defineAct,
  forgetEntries,
  keepPrivate,
  type ActContext,
  type SessionCipher,
} from './crypto/acts.ts';
export { privateHandle, sessionHandle, type PrivateRef } from './kernel/vault.ts';
export { PrivateRefSchema as Private } from './protocols/define.ts';

// What the checker's intruder attacks (docs/guides/intruder.md).
export { scenarioKey } from './crypto/scenario-keys.ts';
export {
  MacSchema,
  NonceSchema,
  PublicKeySchema,
  SignatureSchema,
  VerifyingKeySchema,
  agreement,
  honestPeersAgree,
  intruderFinishes,
  sealedSchema,
  secret,
  securityObservations,
} from './protocols/security.ts';

// Learning: models, strategies and aggregation rules, with arithmetic that is the same on every engine.
export { defineTrainable, type Batch, type Prediction, type Trainable, type Weights } from './ml/models/own-model.ts';
export { defineStrategy } from './ml/strategies/definition.ts';
export type { OwnRule, OwnRuleContext } from './ml/rules/own-rule.ts';
export { exp, log } from './kernel/arithmetic.ts';
