// Package login holds the console's login state: the users file, the users who are logged in with cluster credentials or
// single sign-on, their sessions, and the lockout after failed attempts.
//
// Only [Store.LogIn] and [Store.LogInWithToken] open a session, and [Store.Identify] decides whether a request has one.
// The handlers and cookies are in package console.
package login
