import { SeededRng } from "@dister/testing";
import { expect, test } from "vitest";
import { ROUTE } from "../core/counts.ts";
import { coarserRoute, pathOf, routeName } from "./route-name.ts";

const UUID = "3f2b8c1e-9a4d-4e7b-b1c2-5d6e7f8a9b0c";
const JWT = "eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxIn0.c2lnbmF0dXJl";

/** For each program, lines with a request and the path of its route. */
const SHAPES = {
  "Rails and Redmine": `
    /issues/123                                         /issues/*
    /issues/123.json?key=secret                         /issues/*.json
    /issues/123/edit                                    /issues/*/edit
    /projects/ecookbook/issues/new                      /projects/*/issues/new
    /projects/ecookbook/time_entries                    /projects/*/time_entries
    /projects/ecookbook/wiki/Start_page                 /projects/*/*
    /attachments/download/7/salaries.pdf                /attachments/download/*/*.pdf
    /account/lost_password?token=abc                    /account/lost_password
    /users/password/edit                                /users/password/edit
    /assets/application-4f9c2a7be1d0.css                /assets/*.css
    /rails/active_storage/blobs/redirect/${JWT}/cv.pdf  /rails/*/blobs/*/*`,
  "GitLab and Gitea": `
    /users/sign_in                                      /users/sign_in
    /acme/shop/-/merge_requests/12                      /*/*/-/merge_requests/*
    /acme/team/shop/-/merge_requests/12                 /*/*/-/merge_requests/*
    /acme/shop/-/blob/main/docs/intro.md                /*/*/-/blob/*/docs
    /api/v4/projects/acme%2Fshop/pipelines              /api/v4/projects/*/pipelines
    /alice/dotfiles/issues/3                            /*/*/issues/*
    /bob42/notes/issues/3                               /*/*/issues/*
    /alice/dotfiles/src/branch/main/bin/run             /*/*
    /john.smith                                         /*
    /JohnSmith/notes                                    /*/*
    /user/login                                         /user/login`,
  Django: `
    /admin/auth/user/4/change/                          /admin/auth/user/*/change
    /admin/polls/question/4/change/                     /admin/polls/*/*/change
    /accounts/password_reset/                           /accounts/password_reset
    /accounts/reset/MQ/c3k9xw-0f1e2d3c4b5a69788796/     /accounts/reset/*/*
    /static/admin/css/base.5af66c1b1797.css             /static/*.css`,
  WordPress: `
    /?p=12                                              /
    /hello-world/                                       /hello-world
    /how-to-bake-bread/                                 /*
    /2024/05/17/cats/                                   /*/*
    /category/recipes/                                  /category/*
    /author/alice/                                      /author/*
    /shop/blue-shirt/                                   /shop/*
    /wp-login.php?action=rp&key=abc                     /wp-login.php
    POST /wp-admin/admin-ajax.php                       /wp-admin/admin-ajax.php
    /wp-json/wp/v2/posts/12                             /wp-json/wp/v2/posts/*
    /wp-content/uploads/2024/05/alice.JPG               /wp-content/*.jpg`,
  "Next.js": `
    /products/blue-shirt?_rsc=1x2y3                     /products/*
    /_next/static/chunks/app/page-8c1f0a.js             /_next/*.js
    /_next/data/Xk3_9fLq0aZ/en/products/shirt.json      /_next/*.json
    /_next/image?url=%2Falice.png&w=640                 /_next/image
    /api/auth/callback/github                           /api/auth/callback/*`,
  Laravel: `
    /reset-password/9f86d081884c7d659a2feaa0c55ad015    /reset-password/*
    /email/verify/12/5baa61e4c9b93f3f0682250b6cf8331b   /*/verify/*/*
    POST /livewire/update                               /livewire/update
    /build/assets/app-BxK3f_9a.js                       /*.js`,
  Discourse: `
    /t/welcome/5                                        /t/*/*
    /t/how-do-i-log-in/512/7                            /t/*/*
    /u/alice                                            /u/*
    /u/alice/badges                                     /u/*/badges
    /latest.json                                        /latest.json
    POST /message-bus/0f1e2d3c4b5a6978/poll             /*/*`,
  Mastodon: `
    /@alice                                             /*
    /@alice@social.example/109876543210                 /*/*
    /users/alice/statuses/109876543210                  /users/*/statuses/*
    /api/v1/timelines/home                              /api/v1/timelines/*
    /api/v1/accounts/1098/followers                     /api/v1/accounts/*/followers
    /.well-known/webfinger?resource=acct:alice          /.well-known/webfinger`,
  Nextcloud: `
    /index.php/login                                    /index.php/login
    /index.php/s/aBcDeFgHiJkLmNo                        /index.php/s/*
    /index.php/apps/files/                              /index.php/apps/*
    PUT /remote.php/dav/files/alice/taxes/2024/a.odt    /remote.php/*/*`,
  shops: `
    POST /checkout                                      /checkout
    POST /checkout/payment                              /checkout/payment
    POST /cart/add.js                                   /cart/add.js
    /collections/summer/products/hat                    /collections/*/products/*
    /products/12/blue-shirt                             /products/*/*
    /products/12/reviews                                /products/*/reviews
    /checkouts/cn/Z2NwLXVzLWVhc3Qx/information          /checkouts/*/*
    /place-order                                        /place-order
    /contact-us                                         /contact-us
    /orders/12/refund                                   /orders/*/refund
    /orders/${UUID}/ship                                /orders/*/ship
    /orders/12/alice.odt                                /orders/*/*
    /orders/12/alice.pdf                                /orders/*/*.pdf
    /Account/Login                                      /Account/Login`,
  APIs: `
    POST /graphql                                       /graphql
    /api/trpc/post.byId?input=1                         /api/trpc/post.byId
    /api/trpc/post.list,user.get?batch=1                /api/trpc/*
    DELETE /api/v2/orders/${UUID}                       /api/v2/orders/*
    POST /api/orders/${UUID}/pay                        /api/orders/*/pay
    /api/users/alice@mail.example                       /api/users/*
    /unsubscribe/alice%40mail.example                   /unsubscribe/*
    /auth/${JWT}                                        /auth/*
    /cart;jsessionid=0F1E2D3C                           /*
    http://shop.example/orders/1?a=/b                   /orders/*`,
  languages: `
    /de                                                 /*
    /de/products/hut                                    /*/products/*
    /pt-BR/products/chap%C3%A9u                         /*/products/*
    /bestellung/12/best%C3%A4tigen                      /bestellung/*/bestätigen
    /produkte/k%C3%A4se                                 /produkte/*
    /%E5%95                                             /*
    /a%1B%E2%80%AEb                                     /*
    /fr/panier                                          /*/panier
    /%E5%95%86%E5%93%81/12                              /商品/*`,
};

test.for(Object.entries(SHAPES))("the paths of %s get the names of their routes", ([, lines]) => {
  const rows = lines.trim().split("\n");
  const cases = rows.map((row) => ["GET", ...row.trim().split(/ +/)].slice(-3) as [string, string, string]);
  expect(cases.map(([method, target]) => `${target}: ${routeName(method, pathOf(target))}`)).toEqual(
    cases.map(([method, target, name]) => `${target}: ${method} ${name}`),
  );
});

const LOWER = "abcdefghijklmnopqrstuvwxyz";
const BASE64URL = `${LOWER}${LOWER.toUpperCase()}0123456789-_`;
const PLACES = ["/T", "/api/T", "/T/a.png", "/invite/T", "/reset/12/T", "/2024/05/T"];

// Only a short token of letters can pass for a word. Even that leaves the machine only if it is used often enough to get a row.
test.for([
  { kind: "hex", letters: "0123456789abcdef", length: 8, leaksMax: [10, 10, 10, 0, 0, 0] },
  { kind: "hex", letters: "0123456789abcdef", length: 16, leaksMax: [0, 0, 0, 0, 0, 0] },
  { kind: "base64url", letters: BASE64URL, length: 8, leaksMax: [10, 80, 10, 0, 0, 0] },
  { kind: "base64url", letters: BASE64URL, length: 16, leaksMax: [0, 1, 0, 0, 0, 0] },
  { kind: "base64url", letters: BASE64URL, length: 22, leaksMax: [0, 0, 0, 0, 0, 0] },
  { kind: "base32", letters: `${LOWER.toUpperCase()}234567`, length: 16, leaksMax: [0, 0, 0, 0, 0, 0] },
  { kind: "lower-case base32", letters: `${LOWER}234567`, length: 8, leaksMax: [800, 800, 800, 0, 30, 0] },
  { kind: "lower-case base32", letters: `${LOWER}234567`, length: 16, leaksMax: [0, 0, 0, 0, 0, 0] },
  { kind: "lower-case", letters: LOWER, length: 8, leaksMax: [4_200, 4_200, 4_200, 0, 120, 0] },
  { kind: "lower-case", letters: LOWER, length: 12, leaksMax: [2_300, 2_300, 2_300, 0, 70, 0] },
  { kind: "lower-case", letters: LOWER, length: 16, leaksMax: [0, 0, 0, 0, 0, 0] },
])("of 10,000 $kind tokens of $length characters, at most $leaksMax stay in a name", (row) => {
  const rng = new SeededRng(1);
  const letter = (): string => row.letters[Math.floor(rng.next() * row.letters.length)]!;
  const tokens = Array.from({ length: 10_000 }, () => Array.from({ length: row.length }, letter).join(""));
  for (const [index, place] of PLACES.entries()) {
    const leaks = tokens.filter((token) => routeName("GET", place.split("T").join(token)).includes(token));
    expect(leaks.length, place).toBeLessThanOrEqual(row.leaksMax[index]!);
  }
});

test("the longest name fits into a report, and an unusual method has no name of its own", () => {
  expect(() => ROUTE(routeName("OPTIONS", "/reset_tomatoes_tomatoess.aspx".repeat(40)))).not.toThrow();
  expect(routeName("SECRET", "/")).toBe("OTHER /");
});

test("the coarser form of a route lacks the name that may be a user's", () => {
  const routes = ["GET /alice/*", "GET /api/v1/orders", "POST /checkout", "GET /*"];
  expect(routes.map(coarserRoute)).toEqual(["GET /*/*", "GET /api/v1/*", undefined, undefined]);
  expect(["GET /products/*/hat", "GET /james/*/issues"].map(coarserRoute)).toEqual([
    "GET /products/*/*",
    "GET /*/*/issues",
  ]);
});
