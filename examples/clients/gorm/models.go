package main

import (
	"errors"
	"fmt"
	"strings"

	"gorm.io/gorm"
)

type User struct {
	gorm.Model
	Mail   string `gorm:"size:100;uniqueIndex"`
	Name   string
	Age    uint8 `gorm:"check:age < 150"`
	Active bool  `gorm:"default:true"`
	Orders []Order
}

type Order struct {
	Item   string `gorm:"size:20;index"`
	ID     uint
	UserID uint
}

// laterOrder is Order in the program's next release.
type laterOrder struct {
	Item  string `gorm:"size:40"`
	ID    uint
	Count int `gorm:"not null;default:1"`
}

func (laterOrder) TableName() string { return "orders" }

// migrate creates the tables, and checks that a second start finds nothing to change.
func migrate(db *gorm.DB) error {
	if err := db.AutoMigrate(&User{}, &Order{}); err != nil {
		return err
	}
	var changes []string
	note := func(tx *gorm.DB) { changes = append(changes, tx.Statement.SQL.String()) }
	if err := errors.Join(db.Callback().Raw().Register("note", note), db.AutoMigrate(&User{}, &Order{})); err != nil {
		return err
	}
	return expect("the second AutoMigrate", strings.Join(changes, "; "), "")
}

func crud(db *gorm.DB) error {
	users := []User{{Mail: "ann@example.com", Name: "Ann", Age: 30, Orders: []Order{{Item: "tea"}, {Item: "cup"}}}, {Mail: "bob@example.com"}}
	if err := db.Create(&users).Error; err != nil {
		return err
	}
	ann, undo := &users[0], errors.New("undo")
	birthday := func(result error) error {
		return db.Transaction(func(tx *gorm.DB) error {
			return errors.Join(tx.Model(&User{}).Where("id = ?", ann.ID).Update("age", gorm.Expr("age + 1")).Error,
				tx.Create(&Order{Item: "cake", UserID: ann.ID}).Error, result)
		})
	}
	ann.Name = "Anna"
	var got []User
	var later laterOrder
	err := errors.Join(
		db.Save(ann).Error,
		birthday(nil),
		expect("the rollback", birthday(undo), "undo"),
		db.Delete(&users[1]).Error,
		db.Where("item = ?", "cup").Delete(&Order{}).Error,
		db.Preload("Orders", func(tx *gorm.DB) *gorm.DB { return tx.Order("id") }).Find(&got).Error,
		db.AutoMigrate(&laterOrder{}),
		db.First(&later, 1).Error,
	)
	if err := errors.Join(err, expect("users", len(got), "1")); err != nil {
		return err
	}
	return expect("the rows", []any{users[1].ID, got[0].Name, got[0].Age, got[0].Active, got[0].Orders, later}, "[2 Anna 31 true [{tea 1 1} {cake 3 1}] {tea 1 1}]")
}

func expect(what string, got any, want string) error {
	if fmt.Sprint(got) != want {
		return fmt.Errorf("%s: got %q, want %q", what, fmt.Sprint(got), want)
	}
	return nil
}
