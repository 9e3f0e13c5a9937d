import { moduleOf } from './moduleOf';

/** What is read of a JSON schema. */
interface Schema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly anyOf?: readonly Schema[];
}

type Contents = Readonly<Record<string, { readonly schema: Schema }>>;

interface Operation {
  readonly parameters: readonly { readonly in: string; readonly name: string; readonly required: boolean }[];
  readonly requestBody?: { readonly content: Contents };
  readonly responses: Readonly<Record<string, { readonly content?: Contents }>>;
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
}

/** Each route with its parameters and the fields of its bodies, by the OpenAPI document. */
export function httpLines(clone: string): string[] {
  const { allRoutes } = moduleOf(
    clone,
    'http/routes/allRoutes',
  ) as typeof import('../../src/http/routes/allRoutes');
  const { openApi } = moduleOf(
    clone,
    'http/contract/openApi',
  ) as typeof import('../../src/http/contract/openApi');
  const document = inlined(openApi(allRoutes(true), '')) as Document;
  return Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, operation]) =>
      operationLines(`http ${method.toUpperCase()} ${path}`, operation),
    ),
  );
}

/** A document in which each schema is inlined where it is used, and a stream has the schema of its items. */
export function inlined(document: object, part: unknown = document): unknown {
  if (Array.isArray(part)) return part.map((each) => inlined(document, each));
  if (typeof part !== 'object' || part === null) return part;
  if ('x-itemSchema' in part) return { schema: inlined(document, part['x-itemSchema']) };
  if ('$ref' in part) {
    const { schemas } = (document as { components: { schemas: Record<string, unknown> } }).components;
    return inlined(document, schemas[String(part.$ref).replace('#/components/schemas/', '')]);
  }
  return Object.fromEntries(Object.entries(part).map(([name, each]) => [name, inlined(document, each)]));
}

function operationLines(route: string, { parameters, requestBody, responses }: Operation): string[] {
  return [
    route,
    ...parameters.map((each) => `${route} ${each.in} ${each.name}${each.required ? '' : '?'}`),
    ...contentLines(`${route} takes`, requestBody?.content ?? {}, true),
    ...Object.entries(responses).flatMap(([status, { content }]) =>
      content === undefined
        ? [`${route} answers ${status} -`]
        : contentLines(`${route} answers ${status}`, content, Number(status) < 400),
    ),
  ];
}

function contentLines(label: string, contents: Contents, withFields: boolean): string[] {
  return Object.entries(contents).flatMap(([type, { schema }]) => [
    `${label} ${type}`,
    ...(withFields ? fieldLines(`${label} ${type}: body`, schema) : []),
  ]);
}

function fieldLines(path: string, schema: Schema): string[] {
  const { anyOf = [], items, properties = {}, required = [] } = schema;
  return [
    ...anyOf.flatMap((part) => fieldLines(path, part)),
    ...(items === undefined ? [] : fieldLines(`${path}[]`, items)),
    ...Object.entries(properties).flatMap(([name, field]) => [
      `${path}.${name}${required.includes(name) ? '' : '?'} ${String(field.type ?? '')} ${(field.enum ?? []).join('|')}`,
      ...fieldLines(`${path}.${name}`, field),
    ]),
  ];
}
