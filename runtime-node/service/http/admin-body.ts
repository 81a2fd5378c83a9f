/** Parses the body of an operator's request, such as a change of members. */

import type { NodeId } from '../../../core/machine/units.js';
import { BadRequest } from '../../adapter/support/problem.js';

interface NewMember {
  readonly node: NodeId;
  readonly address: string;
  readonly role: 'voter' | 'learner';
}

interface Change {
  readonly type: 'ChangeMembers';
  readonly add: readonly NewMember[];
  readonly promote: readonly NodeId[];
  readonly remove: readonly NodeId[];
  readonly priorities: readonly { readonly node: NodeId; readonly priority: number }[];
}

type Json = Readonly<Record<string, unknown>>;

/** The text of a JSON body. @throws BadRequest, like all readers in this file. */
export function jsonOf({ body }: { readonly body: unknown }): string {
  if (typeof body === 'string') return body;
  throw new BadRequest('this route takes a JSON body: send the header content-type: application/json', 415);
}

export function bodyOf(request: { readonly body: unknown }): Json {
  const text = jsonOf(request);
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    throw new BadRequest('the body is not valid JSON');
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed)) {
    throw new BadRequest('the body must be a JSON object');
  }
  return parsed as Json;
}

export function readChange(body: Json): Change {
  return {
    type: 'ChangeMembers',
    add: readList(body, 'add').map(readNewMember),
    promote: readNodes(body, 'promote'),
    remove: readNodes(body, 'remove'),
    priorities: readList(body, 'priorities').map((one) => ({
      node: readId(one, 'nodeId', 1) as NodeId,
      priority: readId(one, 'priority', 0),
    })),
  };
}

function readNewMember(body: Json): NewMember {
  const { endpoint, role = 'Voter' } = body;
  if (typeof endpoint !== 'string' || !/^\S+:\d{1,5}$/.test(endpoint)) {
    throw new BadRequest('endpoint must be HOST:PORT, where the node listens for the others');
  }
  if (role !== 'Voter' && role !== 'Learner') {
    throw new BadRequest(`role must be "Voter" or "Learner", but is ${JSON.stringify(role)}`);
  }
  return {
    node: readId(body, 'nodeId', 1) as NodeId,
    address: endpoint,
    role: role === 'Voter' ? 'voter' : 'learner',
  };
}

function readList(body: Json, name: string): readonly Json[] {
  const list = body[name] ?? [];
  if (!Array.isArray(list) || list.some((one) => typeof one !== 'object' || one === null)) {
    throw new BadRequest(`${name} must be a list of objects`);
  }
  return list as readonly Json[];
}

function readNodes(body: Json, name: string): readonly NodeId[] {
  const list = body[name] ?? [];
  if (!Array.isArray(list) || list.some((one) => !Number.isSafeInteger(one) || one < 1)) {
    throw new BadRequest(`${name} must be a list of node ids, whole numbers of 1 or more`);
  }
  return list as readonly NodeId[];
}

export function readId(body: Json, name: string, least: number, missing?: number): number {
  const value = body[name] ?? missing;
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < least) {
    throw new BadRequest(`${name} must be a whole number of ${least} or more`);
  }
  return value;
}
