// Lets Node import the page's modules: node --import ./tests/web/support/register.js

import module from "node:module";
import { resolve } from "./resolve.js";

if (module.registerHooks) module.registerHooks({ resolve });
else module.register("./resolve.js", import.meta.url);
